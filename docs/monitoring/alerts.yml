# Alerts for elections, by the metrics of docs/reference/metrics.md. An election is known here by its name: where
# one Prometheus watches several environments, add the label that tells them apart to each `by (name)`.
# Each runbook_url is relative to the repository. Prefix it with the address of your copy.
groups:
  - name: interrex
    rules:
      # It needs no `for`, because each kind of problem has its own delay.
      - alert: InterrexProblem
        expr: max by (name, kind, work) (interrex_problem) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.kind }}: {{ $labels.work }} in {{ $labels.name }}'
          description: interrex check and the status page show the cause and a command to run.
          runbook_url: docs/operating/runbook.md#{{ $labels.kind }}

      - alert: ElectionWithTwoLeaders
        expr: sum by (name) (interrex_is_leader) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} processes lead {{ $labels.name }}'
          description: They probably use different backends. Compare their URLs and namespaces.
          runbook_url: docs/operating/runbook.md#two-leaders

      - alert: ElectionUnsettled
        expr: max by (name) (changes(interrex_term[10m])) > 5
        labels: { severity: warning }
        annotations:
          summary: The leader of {{ $labels.name }} changed {{ $value }} times in 10 minutes
          description: interrex_defeated_total shows why each leadership ended.
          runbook_url: docs/operating/runbook.md#why-a-leadership-ended

      - alert: ElectionMediumErrors
        expr: |
          sum by (name, instance) (rate(interrex_medium_errors_total[5m]))
            / sum by (name, instance) (rate(interrex_medium_operations_total[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the backend operations of {{ $labels.instance }} in {{ $labels.name }} fail'
          description: The backend is slow, full or rejecting requests. If that continues, the leader loses its lease.
          runbook_url: docs/operating/runbook.md#store-unreachable

      # The second half catches a failure before the first scrape, which increase() cannot see.
      - alert: LeaderWorkFailed
        expr: |
          increase(interrex_work_failures_total[10m]) > 0
            or (interrex_work_failures_total > 0 unless interrex_work_failures_total offset 10m)
        labels: { severity: warning }
        annotations:
          summary: Leader work of {{ $labels.name }} failed on {{ $labels.instance }}
          description: The instance's log has the error. A failed @OnElected handler does not run again until the next election.
          runbook_url: docs/operating/runbook.md#work-failing

      - alert: JobTickMissed
        expr: |
          increase(interrex_job_ticks_missed_total[10m]) > 0
            or (interrex_job_ticks_missed_total > 0 unless interrex_job_ticks_missed_total offset 10m)
        labels: { severity: warning }
        annotations:
          summary: A tick of a job of {{ $labels.name }} was missed or interrupted
          description: The log of {{ $labels.instance }} names the job and the reason.
          runbook_url: docs/operating/runbook.md#job-missed

      - alert: KeysFailing
        expr: sum by (name) (interrex_keys_failing) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The tasks of {{ $value }} keys of {{ $labels.name }} keep failing
          description: interrex status names their owners, whose logs have the keys and errors.
          runbook_url: docs/operating/runbook.md#failing-keys

      - alert: PauseForgotten
        expr: max by (name, job_name) (interrex_job_open_pause_seconds) > 86400
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job_name }} in {{ $labels.name }} has been paused for over a day'
          description: The pause has no end. Resume it with interrex jobs, or pause it again with --until.
          runbook_url: docs/operating/runbook.md#work-missing
