package io.tempo.app.process;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.server.PlainTextResponses;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;

/**
 * Lets queries end before a process does, while all that they need still runs: on {@link #close} it
 * turns new ones away, and waits for the others. Thread-safe.
 */
final class QueriesInProgress implements DecoratingHttpServiceFunction, AutoCloseable {

    private static final String STREAMS = "/tempopb.StreamingQuerier/";

    private final Duration longest;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition noneLeft = lock.newCondition();
    private int running;
    private boolean closing;

    /**
     * None yet.
     *
     * @param longest how long is waited for those that run, at most
     */
    QueriesInProgress(Duration longest) {
        this.longest = longest;
    }

    /**
     * Watches over the query API of a server; but not over MCP, where clients stay as long as they
     * like.
     *
     * @param api what its paths begin with
     */
    void watch(ServerBuilder server, String api) {
        server.decorator("regex:^" + Pattern.quote(api) + "(?!mcp$)", this);
    }

    /**
     * Watches over the streamed queries of a server.
     *
     * @param prefix of the query API; may be ""
     */
    void watchStreams(ServerBuilder server, String prefix) {
        server.decoratorUnder(STREAMS, this);
        if (!prefix.isEmpty()) {
            server.decoratorUnder(prefix + STREAMS, this);
        }
    }

    @Override
    public HttpResponse serve(HttpService query, ServiceRequestContext ctx, HttpRequest request)
            throws Exception {
        if (!begin()) {
            return PlainTextResponses.of(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "the server is shutting down; retry on another instance");
        }
        ctx.log().whenComplete().thenRun(this::end);
        return query.serve(ctx, request);
    }

    private boolean begin() {
        lock.lock();
        try {
            if (!closing) {
                running++;
            }
            return !closing;
        } finally {
            lock.unlock();
        }
    }

    private void end() {
        lock.lock();
        try {
            running--;
            if (running == 0) {
                noneLeft.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() throws InterruptedException {
        lock.lock();
        try {
            closing = true;
            long left = longest.toNanos();
            while (running > 0 && left > 0) {
                left = noneLeft.awaitNanos(left);
            }
        } finally {
            lock.unlock();
        }
    }
}
