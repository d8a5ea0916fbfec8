# A copy of deploy/prometheus/redoubt.rules.yml. To update it, run: npm run docs
# Alert rules for Prometheus, described in docs/reference/metrics.md. Rules without `for` rely on the manager, which confirms a failure first.
groups:
  - name: redoubt
    interval: 5s
    rules:
      - alert: RedoubtUnreachable
        expr: up{job="redoubt"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The configuration manager of {{ $labels.instance }} does not answer
          description: Requests may still be served; run `redoubt status` on the machine.
      # Service discovery drops a target that is gone, so `up` does not become 0. The first half notices one missing
      # Helm release among several, for a day.
      - alert: RedoubtAbsent
        expr: |
          (
            group by (job, cell, namespace, service) (last_over_time(up{job="redoubt"}[1d]))
            unless group by (job, cell, namespace, service) (up{job="redoubt"})
          )
          or on () absent(up{job="redoubt"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Prometheus finds no configuration manager to scrape
          description: No other Redoubt alert can fire meanwhile. In Kubernetes, check the managers' pods.
      # A server that is down has no other series, such as that of a master's database.
      - alert: RedoubtServerDown
        expr: redoubt_server_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.server }} on {{ $labels.node }} is down"
      - alert: RedoubtNodeDown
        expr: redoubt_node_up == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} does not report"
      - alert: RedoubtNoFaultTolerated
        expr: redoubt_faults_tolerated == 0 and redoubt_servers_wanted > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The next fault of a {{ $labels.component }} stops the service
          description: Run `redoubt status --check` to see what is missing.
      - alert: RedoubtOutage
        expr: redoubt_health_state{state="outage"} == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: The cluster cannot serve
      - alert: RedoubtDiskLow
        expr: redoubt_disk_low == 1
        labels: { severity: warning }
        annotations:
          summary: The disk at {{ $labels.path }} is running out of space or inodes
      - alert: RedoubtDiskUnwritable
        expr: redoubt_disk_writable == 0
        labels: { severity: critical }
        annotations:
          summary: The disk at {{ $labels.path }} is full or read-only
      - alert: RedoubtCertificateExpiring
        expr: redoubt_certificate_expiring == 1
        labels: { severity: warning }
        annotations:
          summary: The TLS certificate "{{ $labels.certificate }}" expires soon
      - alert: RedoubtCertificateInvalid
        expr: redoubt_certificate_valid == 0
        labels: { severity: critical }
        annotations:
          summary: The TLS certificate "{{ $labels.certificate }}" has expired or is not valid yet
      - alert: RedoubtCertificateFilesUnusable
        expr: redoubt_certificate_files_usable == 0
        labels: { severity: warning }
        annotations:
          summary: The files of --tls-cert and --tls-key cannot be used
      - alert: RedoubtDatabaseDown
        expr: redoubt_database_up == 0
        labels: { severity: critical }
        annotations:
          summary: The database {{ $labels.database }} is unavailable
      - alert: RedoubtRejuvenationBlocked
        expr: redoubt_rejuvenation_blocked > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Processes are not rejuvenated because new ones might not start
      - alert: RedoubtDetectorUnreadable
        expr: redoubt_detector_readable == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The agent of {{ $labels.node }} cannot read {{ $labels.file }}
      - alert: RedoubtTraceExportFails
        expr: redoubt_trace_export_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.server }} cannot export its spans"
          description: Its log names the cause.
      - alert: RedoubtDetectorMissesLines
        expr: increase(redoubt_detector_unparsed_lines_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: Lines of {{ $labels.file }} on {{ $labels.node }} were not understood
      - alert: RedoubtRequestsWait
        expr: redoubt_log_requests{log="L3"} > 1000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} requests wait for an answer"
      - alert: RedoubtQuarantined
        expr: sum by (cell) (increase(redoubt_quarantined_requests_total[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Requests were quarantined
          description: Review them on the Quarantine page of the console.
  - name: redoubt-backups
    rules:
      - alert: RedoubtRetentionFails
        expr: redoubt_retention_failed == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.server }} cannot drop or archive its history"
          description: Run `redoubt history retention` for the cause.
      - alert: RedoubtDiskFillsUp
        expr: redoubt_disk_days_until_full < 7
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.node }} will be full within a week"
          description: Add space, or limit history with `redoubt history retention set`.
      - alert: RedoubtBackupFailed
        expr: redoubt_backup_failed == 1
        labels: { severity: warning }
        annotations:
          summary: The last scheduled backup failed
          description: Run `redoubt backup list` for the cause.
      - alert: RedoubtBackupOverdue
        expr: redoubt_backup_overdue == 1
        labels: { severity: critical }
        annotations:
          summary: The scheduled backup is overdue
          description: Run `redoubt backup list`, and check the backup folder.
      # For backups that are started by hand or by cron. Adjust the age to your interval.
      - alert: RedoubtBackupOld
        expr: redoubt_backup_age_seconds > 2 * 86400 and redoubt_backup_scheduled == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: There is no backup from the last two days, and none is scheduled
