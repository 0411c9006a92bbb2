package io.tempo.core.config;

import java.util.List;

/**
 * The configuration block {@code ui}, which has the settings of the web UI.
 *
 * @param enabled whether it is served
 * @param externalUrl what precedes {@code /ui/} in the address that users open; "" if not set
 * @param frameAncestors origins of pages that may show it in a frame, besides its own
 * @param links from a span to other tools, such as its logs
 * @param queries the queries that all users see next to their saved ones
 */
public record UiConfig(
        boolean enabled,
        String externalUrl,
        List<String> frameAncestors,
        List<UiLinkConfig> links,
        List<UiQueryConfig> queries) {}
