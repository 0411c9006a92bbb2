package io.tempo.querier.diagnosis.alert;

import io.tempo.core.model.TenantId;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * Builds links to incidents in the web UI.
 *
 * @param externalUrl the part of the URL before {@code /ui/}, with or without a trailing slash
 * @param withTenant whether links must name the tenant
 */
public record IncidentLinks(String externalUrl, boolean withTenant) {

    String to(TenantId tenant, String id) {
        String link = externalUrl.replaceFirst("/+$", "") + "/ui/?incident=" + id;
        return withTenant
                ? link + "&tenant=" + URLEncoder.encode(tenant.value(), StandardCharsets.UTF_8)
                : link;
    }
}
