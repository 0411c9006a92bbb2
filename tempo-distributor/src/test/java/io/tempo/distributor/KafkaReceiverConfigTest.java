package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;

/** What the keys of a Kafka receiver mean, without a broker. */
class KafkaReceiverConfigTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    false; false; tenant: shop;                            bank;      single-tenant
                    true;  false; tenant: shop;                            bank;      bank
                    true;  false; tenant: shop;                            '';        shop
                    true;  false; '';                                      bank bank; bank
                    true;  false; '';                                      '';        it has no header X-Scope-OrgID, and kafka.tenant is not set
                    true;  false; tenant: shop;                            bank shop; multiple org IDs present
                    true;  false; tenant: shop;                            bank|shop; multiple org IDs present
                    true;  false; tenant: shop, tenant_from_header: false; bank;      shop
                    true;  true;  tenant: shop;                            shop;      shop
                    true;  true;  tenant: shop;                            '';        shop
                    true;  true;  tenant: shop;                            bank;      it names tenant bank, but the receiver writes to shop
                    true;  true;  tenant_from_header: true;                bank;      bank
                    true;  true;  tenant: shop, tenant_from_header: false; bank;      shop
                    """)
    void theTenantOfARecord(
            boolean multitenancy, boolean tokens, String keys, String named, String expected)
            throws IOException {
        KafkaTenants tenants =
                new KafkaTenants("kafka", TestReceivers.kafkaConfig(keys), multitenancy, tokens);
        Headers headers = new RecordHeaders().add("traceparent", null);
        for (String tenant : named.split(" ", -1)) {
            headers.add("x-scope-orgid", tenant.getBytes(UTF_8));
        }
        if (expected.contains(" ")) {
            assertThatThrownBy(() -> tenants.of(KafkaTenants.header(headers)))
                    .hasMessageStartingWith(expected);
        } else {
            assertThat(tenants.of(KafkaTenants.header(headers))).hasToString(expected);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    topic: spans;                                    kafka/x.tenant is required
                    tenant: a, traces: {topics: ["spans-.*"]};       kafka/x.traces.topics: expected the name of a topic
                    tenant: a, traces: {topics: ["^spans-("]};       is not a regular expression
                    tenant: a, traces: {exclude_topics: ["*"]};      kafka/x.traces.exclude_topics:
                    tenant: a, tls: {ca_file: ingest.kafka/ca_path}; kafka/x.tls.ca_file: ingest.kafka/ca_path: there is no such file
                    tenant: a, auth: {tls: {key_file: k}};           kafka/x.auth.tls: cert_file and key_file must both be set
                    tenant: a, auth: {sasl: {mechanism: SCRAM-SHA-256, username: me, password: ""}}; kafka/x.auth.sasl.mechanism SCRAM-SHA-256 needs both username and password
                    """)
    void mistakesNameTheirKey(String keys, String message) {
        assertThatThrownBy(
                        () -> KafkaReceiver.check("kafka/x", TestReceivers.kafkaConfig(keys), true))
                .hasMessageContaining(message);
    }

    @Test
    void theConsumerNamesTheProtocolThatItsTimeoutsNeed() throws IOException {
        assertThat(KafkaReceiverSettings.of("kafka", TestReceivers.kafkaConfig("tenant: a")))
                .containsEntry("group.protocol", "classic");
    }
}
