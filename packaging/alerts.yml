# Alert rules for Prometheus. docs/run/monitoring.md says how to load them.
#
# All nodes of a cluster must have the same label `job`, and no other cluster may have it.
groups:
  - name: torc-page
    rules:
      # The other rules need a process that answers. This one fires if the job had nodes in the last day and has
      # none now, which also covers targets that vanish from discovery. After that day, or in a Prometheus without
      # history, it fires if all targets are down, or if there is no target at all.
      - alert: TorcClusterDown
        expr: >-
          (count by (job) (last_over_time(torc_groups[1d])) unless count by (job) (torc_groups))
          or max by (job) (up{job=~"torc.*"}) == 0
          or (absent(up{job="torc"}) unless on () (up{job=~"torc.*"} or last_over_time(torc_build_info[1d])))
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "No node of {{ $labels.job }} answers"
          runbook_url: docs/reference/alerts.md#torcclusterdown

      # Nodes know whether a router serves. If no node says so, as before 0.17, the routers' own metrics tell.
      - alert: TorcNoRouter
        expr: >-
          (max by (job) (torc_routers{state="serving"}) == 0 and max by (job) (torc_routers_expected) > 0)
          or (count by (job) (last_over_time(torc_groups_unreachable[1d]))
          unless count by (job) (torc_groups_unreachable or torc_routers_expected))
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "No router of {{ $labels.job }} serves Redis clients"
          runbook_url: docs/reference/alerts.md#torcnorouter

      # A router at its limit passes whenever one client leaves, and such a moment must not restart the wait.
      - alert: TorcRouterRefusesClients
        expr: max_over_time(torc_refuses_clients[1m]) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The router {{ $labels.instance }} refuses new clients"
          runbook_url: docs/reference/alerts.md#torcrouterrefusesclients

      # One node that is cut off knows no leader, though the others have one. And a leader may be missing
      # from the sum only because its scrape has failed. So both signs are needed.
      - alert: TorcShardLeaderless
        expr: >-
          max by (job) (torc_groups) - sum by (job) (torc_groups_led) > 0
          and sum by (job) (torc_groups_leaderless) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "Shards of {{ $labels.job }} have no leader: {{ $value }}"
          runbook_url: docs/reference/alerts.md#torcshardleaderless

      # Only routers have torc_groups_unreachable. A router without a map reaches no shard.
      - alert: TorcShardUnreachable
        expr: torc_groups_unreachable > 0 or (torc_groups_unreachable and torc_map_version == 0)
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The router {{ $labels.instance }} cannot reach all shards"
          runbook_url: docs/reference/alerts.md#torcshardunreachable

      - alert: TorcCommandsTimeOut
        expr: >-
          sum by (job) (rate(torc_command_errors_total{code=~"TIMEOUT|UNKNOWN"}[1m]))
          / sum by (job) (rate(torc_command_seconds_count[1m])) > 0.01
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the commands in {{ $labels.job }} time out"
          runbook_url: docs/reference/alerts.md#torccommandstimeout

      # The rule above misses a small share that always fails. A change of the reason must not restart the wait.
      # TorcShardUnreachable covers a shard that stays unreachable.
      - alert: TorcShardFailing
        expr: max without (reason) (max_over_time(torc_groups_failing{reason!="unreachable"}[1m])) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Commands keep failing in the router {{ $labels.instance }}"
          runbook_url: docs/reference/alerts.md#torcshardfailing

      - alert: TorcDiskFull
        expr: torc_disk_free_bytes < torc_disk_needed_bytes
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free"
          runbook_url: docs/reference/alerts.md#torcdiskfull

      # A damaged node may begin its rebuild after 15 seconds, and somebody must hear of it all the same.
      - alert: TorcStateDamaged
        expr: max_over_time(torc_state_damaged[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "The node {{ $labels.instance }} has found damaged data"
          runbook_url: docs/reference/alerts.md#torcstatedamaged

      - alert: TorcCopyDiffers
        expr: torc_copies_differing > 0
        labels: {severity: page}
        annotations:
          summary: "The node {{ $labels.instance }} has data that differs from its other copy"
          runbook_url: docs/reference/alerts.md#torccopydiffers

      - alert: TorcTransactionOld
        expr: torc_transaction_oldest_seconds > 60
        labels: {severity: page}
        annotations:
          summary: "A transaction on {{ $labels.instance }} has not ended for {{ $value | humanizeDuration }}"
          runbook_url: docs/reference/alerts.md#torctransactionold

      - alert: TorcStandbyPromoted
        expr: max by (job) (torc_standby_promoted) == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} still runs, though its standby was promoted"
          runbook_url: docs/reference/alerts.md#torcstandbypromoted

  - name: torc-ticket
    rules:
      # A job with another name is recognised by its metrics of the last day.
      - alert: TorcProcessDown
        expr: >-
          up{job=~"torc.*"} == 0
          or (up == 0 and on (job, instance) last_over_time(torc_build_info[1d]))
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The process {{ $labels.instance }} does not answer"
          runbook_url: docs/reference/alerts.md#torcprocessdown

      # This also finds a router that Prometheus does not scrape, or no longer.
      - alert: TorcRouterNotServing
        expr: max by (job) (torc_routers{state=~"refused|unreachable"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A router of {{ $labels.job }} is unreachable, or its key is refused"
          runbook_url: docs/reference/alerts.md#torcrouternotserving

      - alert: TorcLinkDown
        expr: torc_nodes_proxied > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The process {{ $labels.instance }} reaches a node only through other nodes"
          runbook_url: docs/reference/alerts.md#torclinkdown

      - alert: TorcShardDegraded
        expr: sum by (job) (torc_groups_degraded) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Shards of {{ $labels.job }} lack a voter: {{ $value }}"
          runbook_url: docs/reference/alerts.md#torcsharddegraded

      - alert: TorcShardMisplaced
        expr: sum by (job) (torc_groups_misplaced) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Shards of {{ $labels.job }} have a replica that should have left its node: {{ $value }}"
          runbook_url: docs/reference/alerts.md#torcshardmisplaced

      - alert: TorcDiskFillsUp
        expr: >-
          predict_linear(torc_disk_free_bytes[6h], 86400) < torc_disk_needed_bytes
          and torc_disk_free_bytes >= torc_disk_needed_bytes
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day"
          runbook_url: docs/reference/alerts.md#torcdiskfillsup

      # Each node counts the shards that it leads.
      - alert: TorcQuotaNear
        expr: sum by (job, database) (torc_database_bytes) / max by (job, database) (torc_database_quota_bytes) >= 0.8
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Database {{ $labels.database }} of {{ $labels.job }} has {{ $value | humanizePercentage }} of its quota"
          runbook_url: docs/reference/alerts.md#torcquotanear

      - alert: TorcSyncSlow
        expr: histogram_quantile(0.99, rate(torc_log_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "One in a hundred syncs on {{ $labels.instance }} takes more than 100 ms"
          runbook_url: docs/reference/alerts.md#torcsyncslow

      # The limit may change meanwhile, so its label must not restart the wait.
      - alert: TorcPacingLasts
        expr: max without (limit) (torc_pacing) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The process {{ $labels.instance }} is at its limit, and slows clients down"
          runbook_url: docs/reference/alerts.md#torcpacinglasts

      - alert: TorcClockWrong
        expr: abs(torc_clock_offset_seconds) > 2
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off the others"
          runbook_url: docs/reference/alerts.md#torcclockwrong

      - alert: TorcCertificateExpires
        expr: (torc_tls_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "The certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left"
          runbook_url: docs/reference/alerts.md#torccertificateexpires

      - alert: TorcCertificateNotLoaded
        expr: torc_tls_reload_ok == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The TLS files of {{ $labels.instance }} are wrong, and older ones are in force"
          runbook_url: docs/reference/alerts.md#torccertificatenotloaded

      # A time in the future, from a wrong clock, would hide that later backups fail.
      - alert: TorcBackupOld
        expr: abs(time() - (torc_backup_timestamp_seconds > 0)) > 26 * 3600
        labels: {severity: ticket}
        annotations:
          summary: "The last good backup in {{ $labels.directory }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          runbook_url: docs/reference/alerts.md#torcbackupold

      # The metric comes from node_exporter, so it lacks the cluster's job. A history or a standby needs no backups.
      - alert: TorcBackupMissing
        expr: >-
          torc_backup_timestamp_seconds == 0
          or (count by (job) (torc_groups) unless on () torc_backup_timestamp_seconds
          unless on (job) (torc_history_on + torc_standby_on > 0))
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "No good backup is known ({{ $labels.job }})"
          runbook_url: docs/reference/alerts.md#torcbackupmissing

      # Nodes keep the last report of a recorder that has died, so this rule notices that too. Without any report
      # the time is 0. A time in the future, from a wrong clock, would hide that later points fail.
      - alert: TorcHistoryBehind
        expr: >-
          abs(time() - max by (job) (torc_history_point_timestamp_seconds))
          > 3 * max by (job) (torc_history_interval_seconds) + 60
          and max by (job) (torc_history_on) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The history of {{ $labels.job }} has no recent complete point"
          runbook_url: docs/reference/alerts.md#torchistorybehind

      - alert: TorcJournalFillsUp
        expr: max by (job) (torc_journal_fill_percent) > 50
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "A journal of {{ $labels.job }} is at {{ $value }} % of its limit"
          runbook_url: docs/reference/alerts.md#torcjournalfillsup

      # A pause may last an hour, so that a test of the standby raises no alert, and a forgotten pause does.
      - alert: TorcStandbyBehind
        expr: >-
          abs(time() - max by (job) (torc_standby_point_timestamp_seconds))
          > 3 * max by (job) (torc_standby_interval_seconds) + 60 + 3600 * max by (job) (torc_standby_paused)
          and max by (job) (torc_standby_on) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The standby {{ $labels.job }} has no recent point of its source"
          runbook_url: docs/reference/alerts.md#torcstandbybehind

      - alert: TorcStandbyNotPromotable
        expr: max by (job) (torc_standby_not_promotable) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The standby {{ $labels.job }} could not take over now"
          runbook_url: docs/reference/alerts.md#torcstandbynotpromotable
