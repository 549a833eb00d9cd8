# Build from the repository root: docker build -f apps/vitrine/Dockerfile -t vitrine .

FROM node:26-bookworm AS build
WORKDIR /src
COPY . .
RUN npx -y pnpm@12 install --frozen-lockfile \
 && npx -y pnpm@12 package \
 && npm install --global --prefix /opt/vitrine ./dist/vitrine-*.tgz \
 && node apps/vitrine/src/image-files.ts /scripts

FROM node:26-bookworm-slim
# Node needs libatomic, and health checks call nc.
# Commands written for Confluent's image expect sh to be bash, and a user named appuser.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends libatomic1 netcat-openbsd \
 && rm -rf /var/lib/apt/lists/* \
 && ln -sf bash /bin/sh \
 && useradd --non-unique --uid 1000 --gid 1000 --create-home appuser
COPY --from=build /opt/vitrine /opt/vitrine
COPY --from=build /scripts /
ENV PATH=/opt/vitrine/bin:$PATH
# The default is inside the installation, which belongs to root.
ENV NODE_COMPILE_CACHE=/var/cache/vitrine
# Start commands edit the scripts, and a named volume inherits the owner of its mount point.
# The link is for login shells, which reset the PATH.
RUN mkdir -p /var/lib/kafka/data /bitnami/kafka/data /etc/kafka/secrets /opt/kafka/data /opt/kafka/logs \
      /opt/kafka/kafka-logs \
 && for dir in /etc/confluent /etc/kafka /opt/kafka /opt/bitnami /bitnami /kafka /data /var/lib/kafka /var/lib/kraft \
      /var/cache/vitrine /var/kafka-logs /tmp/kafka-logs /tmp/kraft-combined-logs; do \
      mkdir -p $dir && chown -R 1000:0 $dir && chmod -R g+w $dir || exit 1; \
    done \
 && chmod a+rwx /tmp/kafka-logs /tmp/kraft-combined-logs \
 && mkdir -m 1777 /var/lib/vitrine-start \
 && ln -s /opt/vitrine/bin/vitrine /usr/local/bin/vitrine

# The user ID and data directory of apache/kafka, so that existing volume definitions apply.
USER 1000
VOLUME /var/lib/kafka/data
# Commands look for a cluster in ./data, so `docker exec kafka vitrine status` needs no options.
WORKDIR /var/lib/kafka

EXPOSE 9092
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["vitrine", "container", "--health-check"]
ENTRYPOINT ["vitrine-entrypoint"]
