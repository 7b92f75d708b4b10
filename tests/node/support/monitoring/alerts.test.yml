# `promtool test rules` runs this: when each alert of docs/monitoring/alerts.yml fires, and when it must not.
rule_files: [../../../../docs/monitoring/alerts.yml]
evaluation_interval: 15s
tests:
  # A leader is killed and the next one leads: for one scrape both seem to, then one does.
  - interval: 15s
    input_series:
      - series: interrex_is_leader{name="billing", instance="a"}
        values: 1x20 stale
      - series: interrex_is_leader{name="billing", instance="b"}
        values: 0x19 1x20
      - series: interrex_term{name="billing", instance="b"}
        values: 7x19 8x20
    alert_rule_test:
      - { eval_time: 5m, alertname: ElectionWithTwoLeaders }
      - { eval_time: 6m, alertname: ElectionWithTwoLeaders }
      - { eval_time: 9m, alertname: ElectionWithTwoLeaders }
      - { eval_time: 9m, alertname: ElectionUnsettled }

  - interval: 15s
    input_series:
      - series: interrex_is_leader{name="billing", instance="a"}
        values: 1x40
      - series: interrex_is_leader{name="billing", instance="b"}
        values: 1x40
      - series: interrex_is_leader{name="orphan", instance="a"}
        values: 0x40
      - series: interrex_term{name="restless", instance="a"}
        values: 1 1 2 3 _ 4 5 6 7x33
    alert_rule_test:
      - eval_time: 5m
        alertname: ElectionWithTwoLeaders
        exp_alerts:
          - exp_labels: { name: billing, severity: critical }
            exp_annotations:
              summary: 2 processes lead billing
              description: They probably use different backends. Compare their URLs and namespaces.
              runbook_url: docs/operating/runbook.md#two-leaders
      - eval_time: 5m
        alertname: ElectionUnsettled
        exp_alerts:
          - exp_labels: { name: restless, severity: warning }
            exp_annotations:
              summary: The leader of restless changed 6 times in 10 minutes
              description: interrex_defeated_total shows why each leadership ended.
              runbook_url: docs/operating/runbook.md#why-a-leadership-ended

  # One operation in five fails at a, and one in a hundred at b.
  - interval: 15s
    input_series:
      - series: interrex_medium_operations_total{name="billing", instance="a"}
        values: 0+100x80
      - series: interrex_medium_errors_total{name="billing", instance="a"}
        values: 0+20x80
      - series: interrex_medium_operations_total{name="billing", instance="b"}
        values: 0+100x80
      - series: interrex_medium_errors_total{name="billing", instance="b"}
        values: 0+1x80
    alert_rule_test:
      - eval_time: 15m
        alertname: ElectionMediumErrors
        exp_alerts:
          - exp_labels: { name: billing, instance: a, severity: warning }
            exp_annotations:
              summary: 20% of the backend operations of a in billing fail
              description: The backend is slow, full or rejecting requests. If that continues, the leader loses its lease.
              runbook_url: docs/operating/runbook.md#store-unreachable

  # Work fails once at a, before the first scrape at b, and never at c.
  - interval: 15s
    input_series:
      - series: interrex_work_failures_total{name="billing", instance="a"}
        values: 0x59 1x60
      - series: interrex_work_failures_total{name="billing", instance="b"}
        values: 1x120
      - series: interrex_work_failures_total{name="billing", instance="c"}
        values: 0x120
    alert_rule_test:
      - eval_time: 1m
        alertname: LeaderWorkFailed
        exp_alerts:
          - exp_labels: { name: billing, instance: b, severity: warning }
            exp_annotations:
              summary: Leader work of billing failed on b
              description: The instance's log has the error. A failed @OnElected handler does not run again until the next election.
              runbook_url: docs/operating/runbook.md#work-failing
      - eval_time: 16m
        alertname: LeaderWorkFailed
        exp_alerts:
          - exp_labels: { name: billing, instance: a, severity: warning }
            exp_annotations:
              summary: Leader work of billing failed on a
              description: The instance's log has the error. A failed @OnElected handler does not run again until the next election.
              runbook_url: docs/operating/runbook.md#work-failing
      - { eval_time: 28m, alertname: LeaderWorkFailed }

  # One tick is missed.
  - interval: 15s
    input_series:
      - series: interrex_is_leader{name="billing", instance="a"}
        values: 1x80
      - series: interrex_job_ticks_missed_total{name="billing", instance="a"}
        values: 0x11 1x68
    alert_rule_test:
      - { eval_time: 1m, alertname: JobTickMissed }
      - eval_time: 4m
        alertname: JobTickMissed
        exp_alerts:
          - exp_labels: { name: billing, instance: a, severity: warning }
            exp_annotations:
              summary: A tick of a job of billing was missed or interrupted
              description: The log of a names the job and the reason.
              runbook_url: docs/operating/runbook.md#job-missed
      - { eval_time: 19m, alertname: JobTickMissed }

  # A key fails for 30 s. From 5m on, one fails on each of two members.
  - interval: 15s
    input_series:
      - series: interrex_keys_failing{name="tenants", instance="a"}
        values: 0x3 1x1 0x13 1x40
      - series: interrex_keys_failing{name="tenants", instance="b"}
        values: 0x19 1x40
    alert_rule_test:
      - { eval_time: 7m, alertname: KeysFailing }
      - eval_time: 11m
        alertname: KeysFailing
        exp_alerts:
          - exp_labels: { name: tenants, severity: warning }
            exp_annotations:
              summary: The tasks of 2 keys of tenants keep failing
              description: interrex status names their owners, whose logs have the keys and errors.
              runbook_url: docs/operating/runbook.md#failing-keys

  # Two members report one failed job, which then recovers.
  - interval: 15s
    input_series:
      - series: interrex_problem{name="shop", kind="job-failed", work="export", instance="a"}
        values: _x4 1x8 stale
      - series: interrex_problem{name="shop", kind="job-failed", work="export", instance="b"}
        values: _x5 1x8 stale
    alert_rule_test:
      - { eval_time: 30s, alertname: InterrexProblem }
      - eval_time: 2m
        alertname: InterrexProblem
        exp_alerts:
          - exp_labels: { name: shop, kind: job-failed, work: export, severity: critical }
            exp_annotations:
              summary: 'job-failed: export in shop'
              description: interrex check and the status page show the cause and a command to run.
              runbook_url: docs/operating/runbook.md#job-failed
      - { eval_time: 4m, alertname: InterrexProblem }

  # A pause without an end becomes a day old, and is then resumed.
  - interval: 15s
    input_series:
      - series: interrex_job_open_pause_seconds{name="shop", job_name="reminders", instance="a"}
        values: 86280+15x16 stale
    alert_rule_test:
      - { eval_time: 1m, alertname: PauseForgotten }
      - eval_time: 3m
        alertname: PauseForgotten
        exp_alerts:
          - exp_labels: { name: shop, job_name: reminders, severity: warning }
            exp_annotations:
              summary: reminders in shop has been paused for over a day
              description: The pause has no end. Resume it with interrex jobs, or pause it again with --until.
              runbook_url: docs/operating/runbook.md#work-missing
      - { eval_time: 5m, alertname: PauseForgotten }
