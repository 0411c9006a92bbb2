package io.tempo.app.process;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.files.FileFailure;
import io.tempo.core.server.Access;
import io.tempo.core.server.Admission;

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
final class DownscaleHooks implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DownscaleHooks.class);

    private final Path inactive;
    private final Path prepared;

    private interface Hook {
        HttpResponse serve(HttpMethod method) throws IOException;
    }

    private DownscaleHooks(Path folder) {
        inactive = folder.resolve("partition-inactive");
        prepared = folder.resolve("downscale-prepared");
    }

    /** Adds the routes; call before {@link Shell#listen}. */
    static DownscaleHooks add(Shell shell) {
        DownscaleHooks hooks = new DownscaleHooks(shell.config().liveStore().shutdownMarkerDir());
        hooks.register(shell, "/live-store/prepare-partition-downscale", hooks::partition);
        hooks.register(shell, "/live-store/prepare-downscale", hooks::instance);
        return shell.serving("downscale-hooks", hooks);
    }

    private void register(Shell shell, String path, Hook hook) {
        HttpService service =
                (ctx, _) -> HttpResponse.of(() -> serve(hook, ctx), ctx.blockingTaskExecutor());
        shell.http()
                .route()
                .path(path)
                .methods(HttpMethod.GET, HttpMethod.POST, HttpMethod.DELETE)
                .build(Access.OPERATOR.apply(service));
    }

    private synchronized HttpResponse serve(Hook hook, ServiceRequestContext ctx) {
        if (ctx.method() != HttpMethod.GET) {
            LOG.info("{} called {} {}", Admission.of(ctx).caller(), ctx.method(), ctx.path());
        }
        try {
            return hook.serve(ctx.method());
        } catch (IOException e) {
            return text(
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
            return text(HttpStatus.OK, isPrepared() ? "set" : "unset");
        }
        if (method == HttpMethod.DELETE) {
            Files.deleteIfExists(prepared);
        } else if (Files.exists(inactive)) {
            create(prepared);
        } else {
            return text(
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

    private static HttpResponse text(HttpStatus status, String line) {
        return HttpResponse.of(status, MediaType.PLAIN_TEXT_UTF_8, line + "\n");
    }

    /** Whether the next stop is a permanent removal. */
    boolean isPrepared() {
        return Files.exists(prepared);
    }

    /** After a downscale, an instance that gets the same disk starts as an active one. */
    @Override
    public synchronized void close() throws IOException {
        if (Files.deleteIfExists(prepared)) {
            Files.deleteIfExists(inactive);
        }
    }
}
