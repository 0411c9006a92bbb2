package io.tempo.app.process;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.Readiness;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Runs the slow steps of startup, such as recovery. They run once the HTTP port is open, so that
 * probes get a response. Until they have finished, other requests get 503, since data would be
 * missing.
 */
final class StartupSteps implements DecoratingHttpServiceFunction {

    private static final Set<String> ALWAYS_SERVED =
            Set.of("/ready", "/metrics", "/status/version", "/status/services");

    private final Readiness readiness;
    private final List<Activity> activities = new ArrayList<>();
    private volatile boolean finished;

    @FunctionalInterface
    interface Step {
        void run() throws IOException;
    }

    private record Activity(String name, Step step) {}

    StartupSteps(Readiness readiness) {
        this.readiness = readiness;
    }

    void add(String activity, Step step) {
        activities.add(new Activity(activity, step));
    }

    /** Runs the steps in the order in which they were added. */
    void run() throws IOException {
        for (Activity activity : activities) {
            readiness.startingWith(activity.name());
            activity.step().run();
        }
        readiness.startingWith("");
        finished = true;
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext ctx, HttpRequest request)
            throws Exception {
        if (finished || ALWAYS_SERVED.contains(ctx.path())) {
            return next.serve(ctx, request);
        }
        ctx.addAdditionalResponseHeader(HttpHeaderNames.RETRY_AFTER, 1);
        return PlainTextResponses.line(
                HttpStatus.SERVICE_UNAVAILABLE, "the server is starting; see /ready");
    }
}
