package io.tempo.distributor;

import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.ListenAddress;
import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.UnresolvedAddressException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Receives one message per datagram. One thread empties each socket into a bounded queue, and
 * workers store the spans. UDP cannot refuse or delay a sender, so the queue takes datagrams while
 * the workers wait for a limit to clear. The rest are dropped, counted and logged.
 */
final class UdpReceiver implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(UdpReceiver.class);

    private static final int LARGEST_DATAGRAM = 1 << 16;

    private final ReceiversConfig.Udp config;
    private final TenantId tenant;
    private final ReceiverEndpoint receiverEndpoint;
    private final MemoryAccount budget;
    private final AtomicLong queuedBytes = new AtomicLong();
    private final List<DatagramChannel> channels = new ArrayList<>();
    private final ExecutorService workers;
    private final List<Thread> readers = new ArrayList<>();

    /**
     * Starts to listen.
     *
     * @throws IOException naming an address that cannot be used
     */
    UdpReceiver(
            ReceiversConfig.Udp config,
            TenantId tenant,
            ReceiverEndpoint receiverEndpoint,
            MemoryAccount budget)
            throws IOException {
        this.config = config;
        this.tenant = tenant;
        this.receiverEndpoint = receiverEndpoint;
        this.budget = budget;
        InetSocketAddress address = ListenAddress.of(config.endpoint());
        channels.add(bind(config, address));
        for (InetSocketAddress other : ListenAddress.otherLoopback(address).stream().toList()) {
            try {
                channels.add(bind(config, other));
            } catch (IOException e) {
                log.warn(
                        "cannot also listen at [{}]:{} (UDP): {}",
                        other.getHostString(),
                        other.getPort(),
                        e.getCause().getMessage());
            }
        }
        workers =
                new ThreadPoolExecutor(
                        config.workers(),
                        config.workers(),
                        0,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(config.queueSize()),
                        Thread.ofVirtual().name("udp-worker-", 0).factory());
        for (DatagramChannel channel : channels) {
            readers.add(
                    Thread.ofPlatform()
                            .name("udp-" + address().getPort())
                            .daemon()
                            .start(() -> read(channel)));
        }
    }

    private static DatagramChannel bind(ReceiversConfig.Udp config, InetSocketAddress address)
            throws IOException {
        DatagramChannel channel = DatagramChannel.open();
        try {
            if (config.socketBufferSize() > 0) {
                channel.setOption(StandardSocketOptions.SO_RCVBUF, config.socketBufferSize());
            }
            return channel.bind(address);
        } catch (IOException | UnresolvedAddressException e) {
            channel.close();
            throw new IOException(
                    "cannot listen at %s (UDP): %s"
                            .formatted(
                                    config.endpoint(),
                                    e instanceof IOException ? e.getMessage() : "unknown host"),
                    e);
        }
    }

    InetSocketAddress address() throws IOException {
        return (InetSocketAddress) channels.getFirst().getLocalAddress();
    }

    private void read(DatagramChannel channel) {
        ByteBuffer buffer = ByteBuffer.allocateDirect(LARGEST_DATAGRAM);
        while (true) {
            try {
                channel.receive(buffer.clear());
                enqueue(buffer.flip());
            } catch (ClosedChannelException closed) {
                return;
            } catch (IOException e) {
                receiverEndpoint.dropped("receiving a datagram failed: " + e.getMessage());
            }
        }
    }

    private void enqueue(ByteBuffer datagram) {
        int length = datagram.remaining();
        if (length > config.maxPacketSize()) {
            receiverEndpoint.dropped("a datagram of " + length + " bytes exceeds max_packet_size");
            return;
        }
        // A throttled queue must leave memory for the other receivers.
        if (!budget.tryAcquireShare(length, queuedBytes.get(), 1)) {
            receiverEndpoint.dropped(
                    "the memory for request bodies is used up; raise the heap (-Xmx) if this"
                            + " happens often");
            return;
        }
        queuedBytes.addAndGet(length);
        byte[] message = new byte[length];
        datagram.get(message);
        try {
            workers.execute(() -> store(message));
        } catch (RejectedExecutionException full) {
            release(length);
            receiverEndpoint.dropped("the queue of datagrams is full; raise queue_size or workers");
        }
    }

    private void store(byte[] message) {
        try {
            // The size of a datagram bounds its conversion.
            receiverEndpoint.ingest(
                    tenant, message, message.length, OtlpAssembler.Memory.UNLIMITED);
        } catch (RequestException logged) {
            receiverEndpoint.failed(logged.getMessage()); // there is no way to answer
        } catch (RuntimeException e) {
            log.error("storing the spans of a UDP datagram failed", e);
        } finally {
            release(message.length);
        }
    }

    private void release(int bytes) {
        queuedBytes.addAndGet(-bytes);
        budget.release(bytes);
    }

    /** Stops listening, and stores the datagrams that are queued. */
    @Override
    public void close() throws IOException {
        for (DatagramChannel channel : channels) {
            channel.close();
        }
        try {
            for (Thread reader : readers) {
                reader.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        workers.close();
    }
}
