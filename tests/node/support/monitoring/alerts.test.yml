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
      - series: interrex_connected{name="billing", instance="b"}
        values: 1x40
    alert_rule_test:
      - { eval_time: 5m, alertname: ElectionWithTwoLeaders }
      - { eval_time: 6m, alertname: ElectionWithTwoLeaders }
      - { eval_time: 9m, alertname: ElectionWithTwoLeaders }
      - { eval_time: 9m, alertname: ElectionWithoutLeader }
      - { eval_time: 9m, alertname: ElectionUnsettled }
      - { eval_time: 9m, alertname: ElectionMemberDisconnected }

  - interval: 15s
    input_series:
      - series: interrex_is_leader{name="billing", instance="a"}
        values: 1x40
      - series: interrex_is_leader{name="billing", instance="b"}
        values: 1x40
      - series: interrex_is_leader{name="orphan", instance="a"}
        values: 0x40
      - series: interrex_connected{name="orphan", instance="a"}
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
              runbook_url: docs/operations.md#two-leaders
      - eval_time: 5m
        alertname: ElectionWithoutLeader
        exp_alerts:
          - exp_labels: { name: orphan, severity: critical }
            exp_annotations:
              summary: No leader in orphan
              description: Its members are running, but none has been elected for a minute. Check that they are connected.
              runbook_url: docs/operations.md#no-leader
      - eval_time: 5m
        alertname: ElectionMemberDisconnected
        exp_alerts:
          - exp_labels: { name: orphan, instance: a, severity: warning }
            exp_annotations:
              summary: a is disconnected from the election orphan
              description: It cannot lead or follow. Its log has the connection error.
              runbook_url: docs/operations.md#store-unreachable
      - eval_time: 5m
        alertname: ElectionUnsettled
        exp_alerts:
          - exp_labels: { name: restless, severity: warning }
            exp_annotations:
              summary: The leader of restless changed 6 times in 10 minutes
              description: interrex_defeated_total shows why each leadership ended.
              runbook_url: docs/operations.md#why-a-leadership-ended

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
              runbook_url: docs/operations.md#store-unreachable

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
              runbook_url: docs/operations.md#work-failing
      - eval_time: 16m
        alertname: LeaderWorkFailed
        exp_alerts:
          - exp_labels: { name: billing, instance: a, severity: warning }
            exp_annotations:
              summary: Leader work of billing failed on a
              description: The instance's log has the error. A failed @OnElected handler does not run again until the next election.
              runbook_url: docs/operations.md#work-failing
      - { eval_time: 28m, alertname: LeaderWorkFailed }

  # The job "late" is due from the start and never runs, "fine" looks overdue only to b, which is cut off, and "bad" fails.
  - interval: 15s
    input_series:
      - series: interrex_is_leader{name="billing", instance="a"}
        values: 1x80
      - series: interrex_job_overdue_seconds{name="billing", instance="a", job_name="late"}
        values: 0+15x80
      - series: interrex_job_overdue_seconds{name="billing", instance="a", job_name="removed"}
        values: 0+15x80
      - series: interrex_job_unscheduled{name="billing", instance="a", job_name="removed"}
        values: 1x80
      - series: interrex_job_overdue_seconds{name="billing", instance="a", job_name="fine"}
        values: 0x80
      - series: interrex_job_overdue_seconds{name="billing", instance="b", job_name="fine"}
        values: 0+15x80
      - series: interrex_job_last_outcome{name="billing", instance="a", job_name="bad"}
        values: 2x11 3x68
      - series: interrex_job_last_outcome{name="billing", instance="b", job_name="fine"}
        values: 3x80
      - series: interrex_job_ticks_missed_total{name="billing", instance="a"}
        values: 0x11 1x68
    alert_rule_test:
      - { eval_time: 1m, alertname: JobOverdue }
      - { eval_time: 1m, alertname: JobFailed }
      - { eval_time: 1m, alertname: JobTickMissed }
      - { eval_time: 1m, alertname: JobUnscheduled }
      - eval_time: 4m
        alertname: JobUnscheduled
        exp_alerts:
          - exp_labels: { name: billing, job_name: removed, severity: critical }
            exp_annotations:
              summary: No instance of billing schedules the job removed
              description: Start an instance that has the job. If the job was removed or renamed, delete its record with interrex jobs --reset.
              runbook_url: docs/operations.md#job-overdue
      - eval_time: 4m
        alertname: JobOverdue
        exp_alerts:
          - exp_labels: { name: billing, job_name: late, severity: critical }
            exp_annotations:
              summary: The job late of billing is overdue
              description: No leader has started its next tick. If the job was removed, delete its record with interrex jobs --reset.
              runbook_url: docs/operations.md#job-overdue
      - eval_time: 4m
        alertname: JobFailed
        exp_alerts:
          - exp_labels: { name: billing, job_name: bad, severity: warning }
            exp_annotations:
              summary: The last run of the job bad of billing failed
              description: interrex jobs names the instance, whose log has the error.
              runbook_url: docs/operations.md#job-failed
      - eval_time: 4m
        alertname: JobTickMissed
        exp_alerts:
          - exp_labels: { name: billing, instance: a, severity: warning }
            exp_annotations:
              summary: A tick of a job of billing was missed or interrupted
              description: The log of a names the job and the reason.
              runbook_url: docs/operations.md#job-missed
      - { eval_time: 19m, alertname: JobTickMissed }

  # A deployment of "mail" renames a job. In "billing", two services share the election for good.
  - interval: 15s
    input_series:
      - series: interrex_job_conflict{name="mail", instance="a"}
        values: 0x3 1x2 0x20
      - series: interrex_job_conflict{name="billing", instance="a"}
        values: 0x3 1x22
    alert_rule_test:
      - { eval_time: 1m30s, alertname: JobConflict }
      - eval_time: 3m
        alertname: JobConflict
        exp_alerts:
          - exp_labels: { name: billing, severity: critical }
            exp_annotations:
              summary: The candidates of billing schedule different jobs
              description: A job cannot run. The status page and the JOB_CONFLICT error name it.
              runbook_url: docs/operations.md#job-conflict

  # "hung" skips for good, and "daily" for the first time at 90m. "slow" skips but keeps starting. "once" skipped long ago.
  - interval: 1m
    input_series:
      - series: interrex_job_skipped_ticks{name="billing", job_name="hung", instance="a"}
        values: 1+1x120
      - series: interrex_job_last_start_timestamp_seconds{name="billing", job_name="hung", instance="a"}
        values: 0x120
      - series: interrex_job_skipped_ticks{name="billing", job_name="daily", instance="a"}
        values: _x90 1x30
      - series: interrex_job_last_start_timestamp_seconds{name="billing", job_name="daily", instance="a"}
        values: 0x120
      - series: interrex_job_skipped_ticks{name="billing", job_name="slow", instance="a"}
        values: 1+1x120
      - series: interrex_job_last_start_timestamp_seconds{name="billing", job_name="slow", instance="a"}
        values: 0+60x120
      - series: interrex_job_skipped_ticks{name="billing", job_name="once", instance="a"}
        values: 1x120
      - series: interrex_job_last_start_timestamp_seconds{name="billing", job_name="once", instance="a"}
        values: 0x120
    alert_rule_test:
      - { eval_time: 59m, alertname: JobStuck }
      - eval_time: 100m
        alertname: JobStuck
        exp_alerts:
          - exp_labels: { name: billing, job_name: hung, severity: critical }
            exp_annotations:
              summary: The job hung of billing only skips its ticks
              description: Its last run began over an hour ago and may hang. interrex jobs names the instance.
              runbook_url: docs/operations.md#job-skipping
          - exp_labels: { name: billing, job_name: daily, severity: critical }
            exp_annotations:
              summary: The job daily of billing only skips its ticks
              description: Its last run began over an hour ago and may hang. interrex jobs names the instance.
              runbook_url: docs/operations.md#job-skipping

  # "imports" rebalances for 30 s, and loses three partitions for good at 5m. Only b, which is cut off, doubts "mail".
  - interval: 15s
    input_series:
      - series: interrex_partitions_unowned{name="imports", instance="a"}
        values: 0x3 8x1 0x13 3x20
      - series: interrex_connected{name="imports", instance="a"}
        values: 1x40
      - series: interrex_partitions_unowned{name="mail", instance="b"}
        values: 5x40
      - series: interrex_connected{name="mail", instance="b"}
        values: 0x40
    alert_rule_test:
      - { eval_time: 1m, alertname: PartitionsUnowned }
      - { eval_time: 4m, alertname: PartitionsUnowned }
      - eval_time: 7m
        alertname: PartitionsUnowned
        exp_alerts:
          - exp_labels: { name: imports, severity: critical }
            exp_annotations:
              summary: 3 partitions of imports have no owner
              description: interrex status lists them. Check that a member is eligible and not stalled.
              runbook_url: docs/operations.md#partition-idle

  # One partition fails for 30 s until it has moved. From 5m on, two fail everywhere.
  - interval: 15s
    input_series:
      - series: interrex_partitions_without_work{name="imports", instance="a"}
        values: 0x3 1x1 0x13 2x20
      - series: interrex_connected{name="imports", instance="a"}
        values: 1x40
    alert_rule_test:
      - { eval_time: 4m, alertname: PartitionsWithoutWork }
      - eval_time: 7m
        alertname: PartitionsWithoutWork
        exp_alerts:
          - exp_labels: { name: imports, severity: critical }
            exp_annotations:
              summary: 2 partitions of imports are owned but not worked on
              description: interrex status lists them and their owners, whose logs have the errors.
              runbook_url: docs/operations.md#partition-idle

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
              runbook_url: docs/operations.md#failing-keys

  # A feed fails for 30 s, and again from 5m on.
  - interval: 15s
    input_series:
      - series: interrex_feed_failing{name="shop.feed.orders", instance="a"}
        values: 0x3 1x1 0x13 1x40
    alert_rule_test:
      - { eval_time: 7m, alertname: FeedFailing }
      - eval_time: 11m
        alertname: FeedFailing
        exp_alerts:
          - exp_labels: { name: shop.feed.orders, severity: critical }
            exp_annotations:
              summary: The feed shop.feed.orders keeps failing
              description: interrex feeds shows its owner, position and last error.
              runbook_url: docs/operations.md#feed-failing

  # One feed catches up, one stays behind, and one hangs.
  - interval: 1m
    input_series:
      - series: interrex_feed_lag_seconds{name="shop.feed.audit", instance="a"}
        values: 900x3 0x7
      - series: interrex_feed_lag_seconds{name="shop.feed.orders", instance="a"}
        values: 900x10
      - series: interrex_feed_hung{name="shop.feed.refunds", instance="a"}
        values: 1x10
    alert_rule_test:
      - eval_time: 7m
        alertname: FeedBehind
        exp_alerts:
          - exp_labels: { name: shop.feed.orders, severity: warning }
            exp_annotations:
              summary: The feed shop.feed.orders is behind its source
              description: interrex feeds shows its lag, and whether it is full, hung or failing.
              runbook_url: docs/operations.md#feed-behind
          - exp_labels: { name: shop.feed.refunds, severity: warning }
            exp_annotations:
              summary: The feed shop.feed.refunds is behind its source
              description: interrex feeds shows its lag, and whether it is full, hung or failing.
              runbook_url: docs/operations.md#feed-behind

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
              runbook_url: docs/operations.md#job-failed
      - { eval_time: 4m, alertname: InterrexProblem }
