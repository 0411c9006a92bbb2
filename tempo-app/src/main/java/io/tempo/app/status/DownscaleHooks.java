package io.tempo.app.status;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.files.FileFailure;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.UrlParameterCheck;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * The two hooks that a rollout operator calls before it removes a live-store. Kafka moves the
 * partitions of a live-store that leaves, so none has to drain: "inactive" only records the time of
 * the request, and the live-store serves its partitions until it stops. Both states are files, so
 * they survive a restart. Thread-safe.
 */
public final class DownscaleHooks implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DownscaleHooks.class);
    private static final UrlParameterCheck PARAMETERS =
            UrlParameterCheck.none(
                    "the hook acts on the live-store that gets the request; GET shows its state,"
                            + " POST sets it, and DELETE resets it");

    private final Path inactive;
    private final Path prepared;

    private interface Hook {
        HttpResponse serve(HttpMethod method) throws IOException;
    }

    public DownscaleHooks(Path folder) {
        inactive = folder.resolve("partition-inactive");
        prepared = folder.resolve("downscale-prepared");
    }

    /** Adds the routes. */
    public void register(ServerBuilder http) {
        register(http, "/live-store/prepare-partition-downscale", this::partition);
        register(http, "/live-store/prepare-downscale", this::instance);
    }

    private void register(ServerBuilder http, String path, Hook hook) {
        HttpService service =
                (ctx, _) -> HttpResponse.of(() -> serve(hook, ctx), ctx.blockingTaskExecutor());
        http.route()
                .path(path)
                .methods(HttpMethod.GET, HttpMethod.POST, HttpMethod.DELETE)
                .build(RoutePermission.OPERATOR.apply(PARAMETERS.apply(service)));
    }

    private synchronized HttpResponse serve(Hook hook, ServiceRequestContext ctx) {
        if (ctx.method() != HttpMethod.GET) {
            LOG.info("{} called {} {}", Requester.of(ctx).caller(), ctx.method(), ctx.path());
        }
        try {
            return hook.serve(ctx.method());
        } catch (IOException e) {
            return PlainTextResponses.line(
                    HttpStatus.INTERNAL_SERVER_ERROR,
                    FileFailure.of("live_store.shutdown_marker_dir", e).getMessage());
        }
    }

    private HttpResponse partition(HttpMethod method) throws IOException {
        if (method == HttpMethod.POST) {
            create(inactive);
        } else if (method == HttpMethod.DELETE) {
            Files.deleteIfExists(inactive);
        }
        boolean isInactive = Files.exists(inactive);
        long since = isInactive ? Files.getLastModifiedTime(inactive).to(TimeUnit.SECONDS) : 0;
        return HttpResponse.of(
                HttpStatus.OK,
                MediaType.JSON,
                JsonNodeFactory.instance
                        .objectNode()
                        .put("timestamp", since)
                        .put("state", isInactive ? "PartitionInactive" : "PartitionActive")
                        .toString());
    }

    private HttpResponse instance(HttpMethod method) throws IOException {
        if (method == HttpMethod.GET) {
            return PlainTextResponses.line(HttpStatus.OK, isPrepared() ? "set" : "unset");
        }
        if (method == HttpMethod.DELETE) {
            Files.deleteIfExists(prepared);
        } else if (Files.exists(inactive)) {
            create(prepared);
        } else {
            return PlainTextResponses.line(
                    HttpStatus.CONFLICT, "first POST to /live-store/prepare-partition-downscale");
        }
        return HttpResponse.of(HttpStatus.NO_CONTENT);
    }

    private static void create(Path marker) throws IOException {
        if (!Files.exists(marker)) {
            Files.createDirectories(marker.getParent());
            Files.createFile(marker);
        }
    }

    /** Whether the next stop is a permanent removal. */
    public boolean isPrepared() {
        return Files.exists(prepared);
    }

    /**
     * Resets the state after a downscale, so that an instance that gets the same disk starts as
     * active.
     */
    @Override
    public synchronized void close() throws IOException {
        if (Files.deleteIfExists(prepared)) {
            Files.deleteIfExists(inactive);
        }
    }
}
