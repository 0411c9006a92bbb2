# Alert rules for Prometheus. docs/operations.md says what to do about each, and docs/kafka.md for those about Kafka.
groups:
  - name: tempo
    rules:
      - alert: TempoSpansRefused
        expr: >-
          sum by (job) (rate(tempo_receiver_refused_spans[5m]))
          / (sum by (job) (rate(tempo_receiver_refused_spans[5m])) + sum by (job) (rate(tempo_receiver_accepted_spans[5m]))) > 0.01
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Receivers refuse more than 1% of the spans"
      - alert: TempoSpansDiscarded
        expr: >-
          sum by (tenant, reason) (rate(tempo_discarded_spans_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Spans of tenant {{ $labels.tenant }} are discarded: {{ $labels.reason }}"
      - alert: TempoReceiverRecordsLost
        expr: >-
          sum by (job) (increase(tempo_distributor_records_dropped_total[15m]) > 0
          or (tempo_distributor_records_dropped_total > 0 unless tempo_distributor_records_dropped_total offset 15m))
        labels: {severity: critical}
        annotations:
          summary: "Kafka deleted or lost records before the Kafka receiver had stored them"
      - alert: TempoAttributesTruncated
        expr: >-
          sum by (tenant) (rate(tempo_distributor_attributes_truncated_total[10m])) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "Attributes of tenant {{ $labels.tenant }} are truncated"
      - alert: TempoKafkaUnreachable
        expr: >-
          tempo_ingest_kafka_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use Kafka"
      - alert: TempoKafkaWritesFailing
        expr: >-
          sum by (job, reason) (rate(tempo_distributor_produce_failures_total[5m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Kafka does not accept spans: {{ $labels.reason }}"
      # Kafka keeps the partitions of a stopped live-store for its session timeout, so the readers are counted too.
      - alert: TempoPartitionWithoutLiveStore
        expr: >-
          max by (job) (tempo_partition_ring_partitions{state="Pending"}) > 0
          or max by (job, namespace) (tempo_partition_ring_partitions{state="Active"}) > on (namespace) group_left () (
            count by (namespace) (count by (namespace, partition) (tempo_live_store_partition_owned == 1))
            or 0 * count by (namespace) (last_over_time(tempo_live_store_partition_owned[15m])))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Partitions have no live-store, so queries lack recent spans"
      - alert: TempoLiveStoreLagging
        expr: >-
          max by (group) (tempo_ingest_group_partition_lag_seconds and on (job, instance) tempo_live_store_ready) > 60
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Live-stores of {{ $labels.group }} are more than a minute behind"
      - alert: TempoBlockBuilderLagging
        expr: >-
          max by (group) (tempo_ingest_group_partition_lag_seconds and on (job, instance) tempo_block_builder_ticks_total) > 900
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "Block-builders are more than 15 minutes behind"
      - alert: TempoPartitionNotStored
        expr: >-
          max by (job, partition) (tempo_live_store_unstored_age_seconds) > 1800
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Spans of partition {{ $labels.partition }} have waited half an hour for a block-builder"
      # A loss is often found at a start, before the first scrape. increase() is then 0, so new series count, too.
      - alert: TempoTopicRecreated
        expr: >-
          sum by (job) (increase(tempo_block_builder_recreated_partitions_total[15m]) > 0
          or (tempo_block_builder_recreated_partitions_total > 0 unless tempo_block_builder_recreated_partitions_total offset 15m))
        labels: {severity: critical}
        annotations:
          summary: "The topic was deleted and created again; spans that were in no block are lost"
      - alert: TempoRecordsLost
        expr: >-
          sum by (job, reason) (increase(tempo_block_builder_records_dropped_total[15m]) > 0
          or (tempo_block_builder_records_dropped_total > 0 unless tempo_block_builder_records_dropped_total offset 15m))
        labels: {severity: critical}
        annotations:
          summary: "Records of Kafka are in no block: {{ $labels.reason }}"
      - alert: TempoLiveStoreMemoryFull
        expr: >-
          tempo_live_store_memory_bytes / tempo_live_store_memory_limit_bytes > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Recent spans of {{ $labels.instance }} fill their memory budget"
      - alert: TempoBlocksNotWritten
        expr: >-
          rate(tempo_live_store_failed_completions_total[10m]) + rate(tempo_live_store_local_failed_flushes_total[10m]) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write or upload blocks"
      - alert: TempoDiskNearlyFull
        expr: >-
          tempo_disk_used_ratio > 0.85
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 85% full"
      - alert: TempoWriteAheadLogDamaged
        expr: >-
          increase(tempo_live_store_wal_damages_total[1h]) > 0
          or (tempo_live_store_wal_damages_total > 0 unless tempo_live_store_wal_damages_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found damage in its write-ahead log, and may have lost spans"
      - alert: TempoQueriesFailing
        expr: >-
          sum by (job) (rate(tempo_request_duration_seconds_count{route=~".*api_(v2_)?(traces|search|metrics).*", route!~"querier_.*", status_code=~"5.."}[5m]))
          / sum by (job) (rate(tempo_request_duration_seconds_count{route=~".*api_(v2_)?(traces|search|metrics).*", route!~"querier_.*"}[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "More than 5% of the queries fail"
      - alert: TempoQueriesSlow
        expr: >-
          histogram_quantile(0.9, sum by (job, le) (rate(tempo_request_duration_seconds_bucket{route=~".*api_(v2_)?(traces|search|metrics).*", route!~"querier_.*"}[5m]))) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "One query in ten takes more than 10 seconds"
      - alert: TempoBlockListFailing
        expr: >-
          sum by (job, tenant) (increase(tempodb_blocklist_poll_errors_total[15m])) > 0
          or sum by (job) (increase(tempo_periodic_task_failures_total{task="blocklist-poller"}[15m])) > 0
        for: 20m
        labels: {severity: critical}
        annotations:
          summary: "The blocks of {{ with $labels.tenant }}tenant {{ . }}{{ else }}all tenants{{ end }} cannot be listed"
      - alert: TempoNoActiveScheduler
        expr: >-
          max by (job) (tempo_backend_scheduler_active) == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "No backend-scheduler is active, so compaction and retention have stopped"
      - alert: TempoCompactionBehind
        expr: >-
          max by (tenant) (tempodb_compaction_outstanding_blocks) > 250
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: "Compaction of tenant {{ $labels.tenant }} is falling behind"
      - alert: TempoBlocksNotMerged
        expr: >-
          max by (tenant) (tempodb_compaction_unmerged_age_seconds) > 7200
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "New blocks of tenant {{ $labels.tenant }} have not been compacted for hours"
      - alert: TempoBlocksSetAside
        expr: >-
          max by (tenant) (tempo_backend_scheduler_blocks_set_aside) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Blocks of tenant {{ $labels.tenant }} cannot be compacted"
      - alert: TempoRetentionAboutToDelete
        expr: >-
          max by (tenant, cause) (tempodb_retention_held_blocks) > 0
        labels: {severity: critical}
        annotations:
          summary: "Retention is about to delete traces in {{ $value }} blocks of tenant {{ $labels.tenant }}"
      - alert: TempoRetentionFailing
        expr: >-
          increase(tempodb_retention_errors_total[90m]) > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "Expired blocks cannot be deleted"
      - alert: TempoRedactionBlocked
        expr: >-
          max by (job) (tempo_backend_scheduler_redactions_waiting) > 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "A redaction has been waiting for two hours"
      - alert: TempoSeriesLimited
        expr: >-
          sum by (tenant) (rate(tempo_metrics_generator_registry_series_limited_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Series of tenant {{ $labels.tenant }} exceed their limit or the memory"
      - alert: TempoSpansMissingFromMetrics
        expr: >-
          sum by (job) (rate(tempo_metrics_generator_spans_without_memory_total[5m])) > 0
          or sum by (job) (rate(tempo_distributor_metrics_generator_pushes_failures_total[5m])) > 0
          or sum by (job) (rate(tempo_metrics_generator_processor_service_graphs_dropped_spans[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The metrics-generator lacks memory or CPU and leaves spans out"
      - alert: TempoOverridesNotLoaded
        expr: >-
          tempo_runtime_config_last_reload_successful == 0
          or increase(tempo_overrides_user_configurable_overrides_reload_failed_total[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load the limits of tenants"
      - alert: TempoTokensNotLoaded
        expr: >-
          tempo_auth_tokens_last_reload_successful == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load the tokens file"
      - alert: TempoAnswersPartial
        expr: >-
          sum by (job) (rate(tempo_query_frontend_partial_answers_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Queries lack blocks or recent spans"
      - alert: TempoPeerMissing
        expr: >-
          max by (job) (tempo_peers_members{state="missing"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A replica is missing, so query results are partial"
      - alert: TempoPeerLogFailing
        expr: >-
          rate(tempo_peers_log_failed_writes_total[5m]) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its log to the bucket"
      - alert: TempoPeerTakeoverFailing
        expr: >-
          sum by (job) (rate(tempo_peers_failed_takeovers_total[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The log of a failed replica cannot be recovered"
      - alert: TempoPeerSpansLost
        expr: >-
          sum by (job) (increase(tempo_peers_log_lost_objects_total[1h]) > 0
          or (tempo_peers_log_lost_objects_total > 0 unless tempo_peers_log_lost_objects_total offset 1h))
        labels: {severity: critical}
        annotations:
          summary: "A takeover could not recover all acknowledged spans"
