package io.tempo.app.ui;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.config.Config;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.config.UiConfig;
import io.tempo.core.model.TenantId;
import io.tempo.querier.api.QueryLimits;

import java.time.Duration;
import java.util.function.Function;

/**
 * The server settings that the web UI needs, as JSON: links to other tools, and the longest time
 * ranges of queries.
 */
public final class Settings {

    private final Config config;
    private final Function<TenantId, QueryLimits> limits;

    /**
     * Settings of a server.
     *
     * @param limits a tenant's current query limits
     */
    public Settings(Config config, Function<TenantId, QueryLimits> limits) {
        this.config = config;
        this.limits = limits;
    }

    UiConfig ui() {
        return config.ui();
    }

    /** The settings for a tenant. */
    String json(TenantId tenant) {
        QueryLimits own = limits.apply(tenant);
        QueryFrontendConfig common = config.queryFrontend();
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        for (var link : ui().links()) {
            json.withArray("links").addObject().put("title", link.title()).put("url", link.url());
        }
        json.putObject("limits")
                .put("searchSeconds", first(own.maxSearchDuration(), common.search().maxDuration()))
                .put(
                        "metricsSeconds",
                        first(own.maxMetricsDuration(), common.metrics().maxDuration()));
        return json.toString();
    }

    private static long first(Duration own, Duration common) {
        return (own.isZero() ? common : own).toSeconds();
    }
}
