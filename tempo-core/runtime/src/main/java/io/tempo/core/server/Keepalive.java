package io.tempo.core.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.AttributeKey;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Closes an HTTP/2 connection whose other end has been silent for 10 to 12 seconds, as after a
 * power failure, a network partition or SIGSTOP. Armeria's own pings miss that on a busy
 * connection, because each write postpones them.
 *
 * <p>A ping is sent after an interval without a read, to prompt the other end. It is also sent
 * after an interval without a write: while a large message crosses a slow link, its sender's pings
 * wait behind it, so the receiver has to show by itself that it is alive. Other gRPC clients do
 * not, so only connections between components are closed. Theirs end when TCP gives up on the
 * pings.
 */
public final class Keepalive extends ChannelDuplexHandler {

    private static final Logger LOG = LoggerFactory.getLogger(Keepalive.class);

    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /**
     * The silent intervals after which a connection is closed. They are counted, not timed, so a
     * pause of this process does not count.
     */
    private static final int MAX_SILENT_INTERVALS = 5;

    private static final AttributeKey<Boolean> ENFORCED =
            AttributeKey.valueOf(Keepalive.class, "enforced");

    private boolean hasRead;
    private boolean hasWritten;
    private int silentIntervals;
    private Future<?> timer;

    private Keepalive() {}

    /** Pings the connection of a client's or a server's pipeline. */
    public static void addTo(ChannelPipeline pipeline) {
        pipeline.addFirst(new Keepalive());
    }

    /** The other end of a connection is a component, so silence closes it from now on. */
    static void enforce(Channel connection) {
        connection.attr(ENFORCED).set(true);
    }

    static boolean isEnforced(Channel connection) {
        return connection.hasAttr(ENFORCED);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        scheduleCheck(ctx);
    }

    private void scheduleCheck(ChannelHandlerContext ctx) {
        timer = ctx.executor().schedule(() -> check(ctx), INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        timer.cancel(false);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        hasRead = true;
        ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        hasWritten = true;
        var _ = ctx.write(message, promise);
    }

    private void check(ChannelHandlerContext ctx) {
        scheduleCheck(ctx); // First, so that an exception does not end the checks.
        ChannelHandlerContext http2 = ctx.pipeline().context(Http2ConnectionHandler.class);
        if (http2 == null || !ctx.channel().isActive()) {
            return; // Handshakes and HTTP/1 have their own timeouts.
        }
        boolean isSilent = !hasRead && ctx.channel().config().isAutoRead();
        silentIntervals = isSilent ? silentIntervals + 1 : 0;
        if (silentIntervals >= MAX_SILENT_INTERVALS && isEnforced(ctx.channel())) {
            LOG.warn(
                    "closing the gRPC connection with {}, which has sent nothing for {} s; check"
                            + " that process and the network",
                    ctx.channel().remoteAddress(),
                    INTERVAL.multipliedBy(silentIntervals).toSeconds());
            // From the head of the pipeline, where HTTP/2 cannot wait for running calls.
            var _ = ctx.close();
        } else if (!hasRead || !hasWritten) {
            Http2ConnectionHandler handler = (Http2ConnectionHandler) http2.handler();
            var _ = handler.encoder().writePing(http2, false, 0, http2.newPromise());
            http2.flush();
        }
        hasRead = false;
        hasWritten = false;
    }
}
