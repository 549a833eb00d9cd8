# Prometheus alert rules for Vitrine. They expect the gateway's /metrics in the scrape job "vitrine".
groups:
  - name: vitrine
    rules:
      - alert: VitrineUnreachable
        expr: up{job="vitrine"} == 0 or absent(up{job="vitrine"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The gateway cannot be scraped, so the cluster's state is unknown
      - alert: VitrineCriticalProblem
        expr: vitrine_problem{job="vitrine",severity="critical"} > 0
        for: 1m
        annotations: &problem
          summary: "{{ $labels.kind }}: {{ $labels.resource_type }} {{ $labels.resource }}"
          description: The console's Overview and GET /cluster/problems show the evidence and the next step.
      - alert: VitrineProblem
        expr: vitrine_problem{job="vitrine",severity="warning"} > 0
        for: 5m
        annotations: *problem
      - alert: VitrineStateUnknown
        expr: vitrine_problem{job="vitrine",severity="unknown"} > 0
        for: 2m
        labels: { severity: warning }
        annotations: *problem

  # Adjust these limits to your applications.
  - name: vitrine-backlogs
    rules:
      - alert: ConsumerLagging
        expr: max by (group, topic) (vitrine_consumer_behind_seconds{job="vitrine",group!~".+[.]redrive"}) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }}"
      - alert: QueueBacklog
        expr: vitrine_queue_oldest_age_seconds{job="vitrine"} > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A job of queue {{ $labels.queue }} has waited for {{ $value | humanizeDuration }}"
      - alert: QueueHasDeadJobs
        expr: vitrine_queue_dead_jobs{job="vitrine"} > 0
        labels: { severity: warning }
        annotations:
          summary: "Queue {{ $labels.queue }} has dead letters that have not been redriven"
      - alert: BacklogMetricsIncomplete
        expr: vitrine_consumer_lag_complete{job="vitrine"} == 0 or vitrine_queue_metrics_complete{job="vitrine"} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Some groups or queues are missing from the metrics
