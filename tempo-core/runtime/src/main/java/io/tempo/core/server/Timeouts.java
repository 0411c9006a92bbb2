package io.tempo.core.server;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.ServerBuilder;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.tempo.core.config.ReceiversConfig;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Time limits of connections and requests, for listeners and receivers. */
public final class Timeouts {

    /** The range of connection ages and ping intervals that Armeria accepts. */
    private static final Duration SHORTEST = Duration.ofSeconds(1);

    private static final Duration LONGEST = Duration.ofDays(3650);

    private Timeouts() {}

    /**
     * Ends requests whose body has not arrived within a time. gRPC calls are exempt, since their
     * body may be a stream.
     */
    public static DecoratingHttpServiceFunction forBodies(Duration limit) {
        long millis = atMostLongest(limit).toMillis();
        return (next, ctx, request) -> {
            boolean hasBody =
                    request.method() == HttpMethod.POST
                            || request.method() == HttpMethod.PUT
                            || request.method() == HttpMethod.PATCH;
            if (hasBody && !RequestDurations.isGrpc(request.headers())) {
                Runnable check =
                        () -> {
                            if (request.isOpen()) {
                                ctx.timeoutNow();
                            }
                        };
                Future<?> timer = ctx.eventLoop().schedule(check, millis, TimeUnit.MILLISECONDS);
                var _ = ctx.log().whenComplete().thenRun(() -> timer.cancel(false));
            }
            return next.serve(ctx, request);
        };
    }

    /** Sets the pings and the lifetime of connections. A time of zero changes nothing. */
    public static void keepalive(ServerBuilder server, ReceiversConfig.ServerParameters config) {
        boolean pings = config.time().isPositive();
        if (pings || config.maxConnectionIdle().isPositive()) {
            server.idleTimeout(atMostLongest(config.maxConnectionIdle()));
        }
        if (pings) {
            Duration interval = inRange(config.time());
            server.pingInterval(interval);
            if (config.timeout().isPositive()) {
                Duration silence = interval.plus(atMostLongest(config.timeout()));
                server.childChannelPipelineCustomizer(
                        pipeline -> pipeline.addFirst(new SilenceLimit(silence)));
            }
        }
        if (config.maxConnectionAge().isPositive()) {
            Duration age = inRange(config.maxConnectionAge());
            server.maxConnectionAge(age);
            if (config.maxConnectionAgeGrace().isPositive()) {
                Duration life = age.plus(atMostLongest(config.maxConnectionAgeGrace()));
                server.childChannelPipelineCustomizer(
                        pipeline -> closeAfter(pipeline.channel(), life));
            }
        }
    }

    /** Closes a connection from which nothing comes, not even the answer to a ping. */
    private static final class SilenceLimit extends ReadTimeoutHandler {

        SilenceLimit(Duration silence) {
            super(silence.toMillis(), TimeUnit.MILLISECONDS);
        }

        @Override
        protected void readTimedOut(ChannelHandlerContext ctx) {
            ctx.close().addListener(closed -> {});
        }
    }

    /** Closes from the head of the pipeline, where HTTP/2 cannot wait for running calls. */
    private static void closeAfter(Channel channel, Duration time) {
        Runnable close = () -> channel.pipeline().firstContext().close().addListener(closed -> {});
        Future<?> scheduled =
                channel.eventLoop().schedule(close, time.toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> scheduled.cancel(false));
    }

    private static Duration inRange(Duration time) {
        return time.compareTo(SHORTEST) < 0 ? SHORTEST : atMostLongest(time);
    }

    /** The time, or the longest one that Armeria accepts. */
    public static Duration atMostLongest(Duration time) {
        return time.compareTo(LONGEST) > 0 ? LONGEST : time;
    }
}
