package io.tempo.distributor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.model.TenantId;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the tenant of a record: the one in its header {@code X-Scope-OrgID}, which the Collector's
 * exporter writes with {@code include_metadata_keys}, or else the configured one. Immutable.
 */
final class KafkaTenants {

    private static final String HEADER = "X-Scope-OrgID";

    private enum HeaderUse {
        IGNORED,
        NAMES_THE_TENANT,
        /** Where tokens are required, a producer may not choose a tenant unless that is allowed. */
        MUST_AGREE
    }

    private final String key;
    private final HeaderUse use;
    private final Optional<TenantId> configured;

    /**
     * Checks the keys {@code tenant} and {@code tenant_from_header}.
     *
     * @param key the configuration key of the receiver's block
     * @param requiresTokens whether the clients of other receivers need a token
     * @throws IOException if a key is missing
     */
    KafkaTenants(
            String key, KafkaReceiverConfig config, boolean multitenancy, boolean requiresTokens)
            throws IOException {
        this.key = key;
        Optional<Boolean> fromHeader = config.tenantFromHeader();
        if (requiresTokens && config.tenant().isEmpty() && !fromHeader.orElse(false)) {
            throw new IOException(
                    key
                            + ".tenant is required: this receiver cannot check tokens, so it must"
                            + " be given the tenant that all its senders write to; or set"
                            + " tenant_from_header to let them write to any");
        }
        if (!multitenancy) {
            use = HeaderUse.IGNORED;
            configured = Optional.of(TenantId.SINGLE_TENANT);
            return;
        }
        use =
                fromHeader
                        .map(on -> on ? HeaderUse.NAMES_THE_TENANT : HeaderUse.IGNORED)
                        .orElse(requiresTokens ? HeaderUse.MUST_AGREE : HeaderUse.NAMES_THE_TENANT);
        configured = Optional.of(config.tenant()).filter(t -> !t.isEmpty()).map(TenantId::parse);
    }

    /** Whether no record can have a tenant. */
    boolean isEmpty() {
        return use == HeaderUse.IGNORED && configured.isEmpty();
    }

    /** Whether all records have the same tenant. */
    boolean isSingle() {
        return use != HeaderUse.NAMES_THE_TENANT;
    }

    /**
     * Reads the tenant from a record's headers, regardless of the configuration: the ID if they
     * name a valid one, and "" if they name none.
     */
    static String header(Headers headers) {
        List<String> named = new ArrayList<>();
        for (Header header : headers) {
            byte[] value = header.value();
            if (header.key().equalsIgnoreCase(HEADER) && value != null && value.length > 0) {
                named.add(new String(value, UTF_8));
            }
        }
        String all = String.join("|", named);
        try {
            return all.isEmpty() ? all : TenantId.parse(all).value();
        } catch (IllegalArgumentException reportedByOf) {
            return all;
        }
    }

    /**
     * The tenant of a record with this {@link #header}.
     *
     * @throws IllegalArgumentException saying why it has none
     */
    TenantId of(String header) {
        if (use == HeaderUse.IGNORED || header.isEmpty()) {
            return configured.orElseThrow(() ->
                    new IllegalArgumentException(
                            "it has no header %s, and %s.tenant is not set"
                                    .formatted(HEADER, key)));
        }
        TenantId tenant = TenantId.parse(header);
        if (use == HeaderUse.MUST_AGREE && !configured.equals(Optional.of(tenant))) {
            throw new IllegalArgumentException(
                    "it names tenant %s, but the receiver writes to %s; set %s.tenant_from_header to true to follow the header, or to false to ignore it"
                            .formatted(tenant, configured.orElseThrow(), key));
        }
        return tenant;
    }
}
