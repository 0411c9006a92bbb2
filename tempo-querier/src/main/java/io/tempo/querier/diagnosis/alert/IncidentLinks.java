package io.tempo.querier.diagnosis.alert;

import io.tempo.core.model.TenantId;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * Makes the addresses of incidents in the web UI.
 *
 * @param externalUrl what precedes {@code /ui/}, with or without a last slash
 * @param withTenant whether the UI must be told the tenant
 */
public record IncidentLinks(String externalUrl, boolean withTenant) {

    String to(TenantId tenant, String id) {
        String link = externalUrl.replaceFirst("/+$", "") + "/ui/?incident=" + id;
        return withTenant
                ? link + "&tenant=" + URLEncoder.encode(tenant.value(), StandardCharsets.UTF_8)
                : link;
    }
}
