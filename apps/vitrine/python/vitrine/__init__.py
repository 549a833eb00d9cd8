"""A temporary Kafka-compatible cluster for tests."""

from ._api import VitrineError
from ._cluster import Cluster
from ._fault import Fault

__all__ = ["Cluster", "Fault", "VitrineError"]
