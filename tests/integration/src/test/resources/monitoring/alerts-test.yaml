# For "promtool test rules": exactly these alerts fire on these series.
rule_files: [../../../../../../docker/helm/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'tempodb_retention_held_blocks{tenant="a", cause="policy"}', values: 0x170 40x10}
      - {series: 'tempodb_retention_held_blocks{tenant="b", cause="policy"}', values: 0x180}
      - {series: 'tempodb_compaction_unmerged_age_seconds{tenant="a"}', values: 3600+60x180}
      - {series: 'tempo_backend_scheduler_redactions_waiting{job="t"}', values: 1x180}
      - {series: 'tempo_backend_scheduler_active{job="t", instance="0"}', values: 0x180}
      - {series: 'tempo_backend_scheduler_active{job="t", instance="1"}', values: 1x180}
      - {series: 'tempo_distributor_attributes_truncated_total{tenant="a"}', values: 0+1x180}
      - {series: 'tempo_live_store_memory_bytes{instance="0"}', values: 90x180}
      - {series: 'tempo_live_store_memory_limit_bytes{instance="0"}', values: 100x180}
      - {series: 'tempo_receiver_accepted_spans{job="t"}', values: 0x180}
      - {series: 'tempo_receiver_refused_spans{job="t"}', values: 0+5x180}
      - {series: 'tempo_live_store_ready{job="t", instance="0"}', values: 1x180}
      - {series: 'tempo_ingest_kafka_up{job="t", instance="0"}', values: 1x178 0x2}
      - {series: 'tempo_ingest_kafka_up{job="t", instance="2"}', values: 1x170 0x10}
      - {series: 'tempo_ingest_group_partition_lag_seconds{job="t", instance="0", group="a"}', values: 5x180}
      - {series: 'tempo_block_builder_ticks_total{job="t", instance="2"}', values: 0x180}
      - {series: 'tempo_ingest_group_partition_lag_seconds{job="t", instance="2", group="b"}', values: 1000x180}
      - {series: 'tempo_peers_members{job="t", instance="0", state="missing"}', values: 1x180}
      - {series: 'tempo_peers_failed_takeovers_total{job="t", instance="0"}', values: 0+1x180}
      - {series: 'tempo_peers_log_failed_writes_total{job="t", instance="0"}', values: 0x175 1x5}
      - {series: 'tempo_peers_log_lost_objects_total{job="t", instance="0"}', values: 0x170 1x10}
      - {series: 'tempo_query_frontend_partial_answers_total{job="t"}', values: 0+1x180}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="TempoAnswersPartial"}', value: 1}
          - {labels: '{alertname="TempoKafkaUnreachable"}', value: 1}
          - {labels: '{alertname="TempoPeerMissing"}', value: 1}
          - {labels: '{alertname="TempoPeerTakeoverFailing"}', value: 1}
          - {labels: '{alertname="TempoPeerSpansLost"}', value: 1}
          - {labels: '{alertname="TempoRetentionAboutToDelete"}', value: 1}
          - {labels: '{alertname="TempoBlocksNotMerged"}', value: 1}
          - {labels: '{alertname="TempoRedactionBlocked"}', value: 1}
          - {labels: '{alertname="TempoAttributesTruncated"}', value: 1}
          - {labels: '{alertname="TempoLiveStoreMemoryFull"}', value: 1}
          - {labels: '{alertname="TempoSpansRefused"}', value: 1}
          - {labels: '{alertname="TempoBlockBuilderLagging"}', value: 1}
  # Losses that were counted before the first scrape fire, and resolve.
  - interval: 1m
    input_series:
      - {series: 'tempo_block_builder_records_dropped_total{job="t", reason="deleted"}', values: _x30 39x90}
      - {series: 'tempo_block_builder_records_dropped_total{job="t", reason="invalid_tenant"}', values: _x30 0x90}
      - {series: 'tempo_block_builder_recreated_partitions_total{job="t"}', values: _x30 1x90}
      - {series: 'tempo_distributor_records_dropped_total{job="t", reason="deleted"}', values: _x30 224x90}
      - {series: 'tempo_peers_log_lost_objects_total{job="t"}', values: _x30 1x90}
      - {series: 'tempo_live_store_unstored_age_seconds{job="t", partition="0"}', values: 300x120}
      - {series: 'tempo_live_store_unstored_age_seconds{job="t", partition="1"}', values: 0+60x60 0x60}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="TempoRecordsLost"}', value: 1}
          - {labels: '{alertname="TempoReceiverRecordsLost"}', value: 1}
          - {labels: '{alertname="TempoTopicRecreated"}', value: 1}
          - {labels: '{alertname="TempoPeerSpansLost"}', value: 1}
          - {labels: '{alertname="TempoPartitionNotStored"}', value: 1}
      - {expr: ALERTS, eval_time: 2h, exp_samples: []}
  # Kafka still assigns both partitions. Zone a loses the reader of partition 1, then zone b does, then all readers stop.
  - interval: 1m
    input_series:
      - {series: 'tempo_partition_ring_partitions{job="querier", state="Active"}', values: 2x60}
      - {series: 'tempo_partition_ring_partitions{job="querier", state="Pending"}', values: 0x60}
      - {series: 'tempo_live_store_partition_owned{job="live", zone="a", partition="0"}', values: 1x39 stale}
      - {series: 'tempo_live_store_partition_owned{job="live", zone="a", partition="1"}', values: 1x9 stale}
      - {series: 'tempo_live_store_partition_owned{job="live", zone="b", partition="1"}', values: 1x19 stale _x4 1x14 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 15m, exp_samples: []}
      - expr: &without count(ALERTS{alertname="TempoPartitionWithoutLiveStore", alertstate="firing"})
        eval_time: 23m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: ALERTS, eval_time: 35m, exp_samples: []}
      - {expr: *without, eval_time: 44m, exp_samples: [{labels: '{}', value: 1}]}
