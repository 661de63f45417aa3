# docs/operating/monitoring.md says what to do for each alert. The part below `spec:` is a rule file of Prometheus.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: custos}
spec:
  groups:
    - name: custos
      rules:
        # The series of a gateway begins with its first backup, which `increase` does not count.
        - record: custos:backups:count
          expr: |
            rpc_server_call_duration_seconds_count{rpc_method="custos.v1.ClusterService/BackupLedger",
              rpc_response_status_code="OK"}
            or custos_gateway_own_backups_total > 0
        - alert: CustosEvidenceUnreadable
          expr: max by (namespace) (custos_repair_alarm{kind="unreadable"}) == 1
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "Chunks lack more shards than their erasure profile tolerates."
        - alert: CustosLastFailure
          expr: max by (namespace) (custos_repair_alarm{kind="last-failure"}) == 1
          for: 5m
          labels: {severity: critical}
          annotations:
            summary: "One more failure can make evidence unreadable."
        - alert: CustosOutage
          expr: max by (namespace) (custos_repair_alarm{kind="outage"}) == 1
          for: 2m
          labels: {severity: critical}
          annotations:
            summary: "Many failure domains have vanished together, and repair waits."
        - alert: CustosRepairStalled
          expr: max by (namespace) (custos_repair_alarm{kind="no-progress"}) == 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "Repair makes no progress."
        - alert: CustosRepairWithoutSpace
          expr: max by (namespace) (custos_repair_alarm{kind="no-space"}) == 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "No disk can take a slot that must move."
        - alert: CustosRedundancyReduced
          expr: max by (namespace) (custos_repair_fully_redundant) == 0
          for: 30m
          labels: {severity: warning}
          annotations:
            summary: "Redundancy is not full."
        - alert: CustosLedgerUnavailable
          expr: count by (namespace) (up{job="custos"}) unless on (namespace) custos_ledger_available == 1
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "The ledger has no majority, so uploads and playback have stopped."
        - alert: CustosLedgerFillingUp
          expr: custos_ledger_free_bytes / custos_ledger_total_bytes < 0.2
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "The volume of the ledger on {{ $labels.instance }} is more than 80 % full."
        - alert: CustosNoGateway
          expr: count by (namespace) (up{job="custos"}) unless on (namespace) custos_gateway_uploads_running
          for: 1m
          labels: {severity: critical}
          annotations:
            summary: "No gateway runs, so clients and repair have stopped."
        - alert: CustosRequestsFailing
          expr: |
            sum by (namespace) (rate(rpc_server_call_duration_seconds_count{rpc_method=~"custos.v1.+",
              rpc_response_status_code=~"UNAVAILABLE|INTERNAL|DATA_LOSS|UNKNOWN|DEADLINE_EXCEEDED"}[5m]))
            / sum by (namespace) (rate(rpc_server_call_duration_seconds_count{rpc_method=~"custos.v1.+"}[5m])) > 0.05
          for: 10m
          labels: {severity: critical}
          annotations:
            summary: "More than 5 % of the requests fail because of the cluster."
        - alert: CustosProcessDown
          expr: up{job="custos"} == 0 or absent(up{job="custos"})
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ or $labels.instance `Custos` }} does not respond."
        - alert: CustosProcessNotReady
          expr: custos_ready == 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} is not ready."
        - alert: CustosDiskOffline
          expr: custos_disk_online == 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.disk }} of {{ $labels.instance }} is offline."
        - alert: CustosDiskFillingUp
          expr: custos_disk_fullness > 0 or custos_disk_free_bytes / custos_disk_total_bytes < 0.15
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.disk }} of {{ $labels.instance }} is nearly full."
        - alert: CustosDiskSlow
          expr: |
            sum by (namespace, disk) (rate(custos_gateway_shard_write_seconds_total[5m]))
            / sum by (namespace, disk) (rate(custos_gateway_shard_writes_total[5m])) > 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "Writes to {{ $labels.disk }} take more than a second."
        - alert: CustosDiskCorrupting
          expr: delta(custos_disk_scrub_damaged[6h]) > 0
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: "The scrub has found damaged shards on {{ $labels.disk }} of {{ $labels.instance }}."
        - alert: CustosCertificateExpiring
          expr: custos_certificate_expiry_seconds - time() < 14 * 86400
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 14 days."
        - alert: CustosCertificateRejected
          expr: custos_certificate_rejected == 1
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} cannot use its changed certificate files."
        - alert: CustosStationSilent
          expr: max by (namespace, station) (custos_station_silent) == 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "Station {{ $labels.station }} has stopped reporting."
        - alert: CustosStationBehind
          expr: max by (namespace, station) (custos_station_behind) == 1
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "Footage has waited too long at station {{ $labels.station }}."
        - alert: CustosKeyRecovery
          expr: max by (namespace) (custos_key_recoveries_pending) > 0
          labels: {severity: critical}
          annotations:
            summary: "The recovery key has registered the key of an administrator, which becomes valid within 72 hours."
        - alert: CustosWitnessSplit
          expr: max by (namespace) (custos_alarms{kind="witness-split"}) > 0
          labels: {severity: critical}
          annotations:
            summary: "A witness has seen another version of the custody log."
        - alert: CustosWitnessSilent
          expr: max by (namespace) (custos_alarms{kind="witness-silent"}) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "A witness does not cosign new checkpoints."
        - alert: CustosTimeStampSilent
          expr: max by (namespace) (custos_alarms{kind="time-stamp-silent"}) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "New checkpoints get no time-stamp."
        - alert: CustosBackupOverdue
          expr: |
            count by (namespace) (up{job="custos"}) unless on (namespace) (
              increase(custos:backups:count[2h]) > 0
              or (custos:backups:count unless custos:backups:count offset 2h))
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: "The ledger was not backed up for three hours."
