package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2PingFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

/** Two ends of an HTTP/2 connection in simulated time. Only the server has a keepalive. */
final class KeepaliveTest {

    private final EmbeddedChannel client =
            new EmbeddedChannel(Http2FrameCodecBuilder.forClient().build());
    private final EmbeddedChannel server =
            new EmbeddedChannel(Http2FrameCodecBuilder.forServer().build());

    @BeforeEach
    void connect() {
        server.freezeTime();
        Keepalive.addTo(server.pipeline());
        client.flush();
        exchange();
    }

    @AfterEach
    void close() {
        client.finishAndReleaseAll();
        server.finishAndReleaseAll();
    }

    private static int deliver(EmbeddedChannel from, EmbeddedChannel to) {
        int bytes = 0;
        for (ByteBuf message; (message = from.readOutbound()) != null; ) {
            bytes += message.readableBytes();
            to.writeInbound(message);
        }
        return bytes;
    }

    private void exchange() {
        deliver(client, server);
        deliver(server, client);
        deliver(client, server);
    }

    private void pass(int seconds, Runnable eachSecond) {
        for (int second = 0; second < seconds && server.isOpen(); second++) {
            eachSecond.run();
            server.advanceTimeBy(1, TimeUnit.SECONDS);
            server.runScheduledPendingTasks();
        }
    }

    @Test
    void writesDoNotKeepASilentConnectionOpen() {
        Keepalive.enforce(server);
        Runnable write = () -> server.writeOutbound(new DefaultHttp2PingFrame(1));
        pass(10, write);
        assertThat(server.isOpen()).isTrue();
        pass(2, write);
        assertThat(server.isOpen()).isFalse();
    }

    /** On a slow link, the pings wait behind a large response. */
    @Test
    void aClientThatIsNoComponentMayBeSilent() {
        pass(600, () -> {});
        assertThat(server.isOpen()).isTrue();
    }

    @Test
    void aPeerThatSendsOnlyAcknowledgementsStaysConnected() {
        Keepalive.enforce(server);
        pass(600, this::exchange);
        assertThat(server.isOpen()).isTrue();
    }

    @Test
    void pausesOfSevenSecondsAreToleratedWheneverTheyBegin() {
        Keepalive.enforce(server);
        for (int between = 1; between <= 8; between++) {
            pass(between, this::exchange);
            pass(7, () -> {});
        }
        assertThat(server.isOpen()).isTrue();
    }

    @Test
    void aPauseOfThisProcessIsNotBlamedOnThePeer() {
        Keepalive.enforce(server);
        server.advanceTimeBy(1, TimeUnit.HOURS);
        server.runScheduledPendingTasks();
        pass(4, () -> {});
        assertThat(server.isOpen()).isTrue();
    }

    @Test
    void aReceiverWithNothingToSendShowsThatItIsAlive() {
        Runnable receive =
                () -> {
                    // Unlike a ping, an acknowledgement needs no response.
                    client.writeOutbound(new DefaultHttp2PingFrame(1, true));
                    deliver(client, server);
                };
        pass(4, receive);
        assertThat(deliver(server, client)).isPositive();
    }

    @Test
    void aConnectionThatThisProcessDoesNotReadStaysOpen() {
        Keepalive.enforce(server);
        server.config().setAutoRead(false);
        pass(60, () -> {});
        assertThat(server.isOpen()).isTrue();
    }
}
