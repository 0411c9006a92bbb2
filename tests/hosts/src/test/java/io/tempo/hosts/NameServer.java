package io.tempo.hosts;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.dns.DatagramDnsQuery;
import io.netty.handler.codec.dns.DatagramDnsQueryDecoder;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DatagramDnsResponseEncoder;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** The DNS server of a network. The tests' own JVM finds the names in a hosts file. Thread-safe. */
final class NameServer implements AutoCloseable {

    /** As in Docker, whose records outlive the containers that they name. */
    private static final int TTL_SECONDS = 600;

    private final SetMultimap<String, String> addresses = LinkedHashMultimap.create();
    private final EventLoopGroup thread =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Channel channel;

    NameServer(String address) {
        channel =
                new Bootstrap()
                        .group(thread)
                        .channel(NioDatagramChannel.class)
                        .handler(new Responder())
                        .bind(InetAddress.ofLiteral(address), 53)
                        .syncUninterruptibly()
                        .channel();
        channel.pipeline()
                .addFirst(new DatagramDnsQueryDecoder(), new DatagramDnsResponseEncoder());
    }

    /** Adds an address to a name, which may have several. */
    synchronized void add(String name, String address) {
        addresses.put(name, address);
        writeHostsFile();
    }

    /** Removes an address from all names. */
    synchronized void remove(String address) {
        addresses.values().removeIf(address::equals);
        writeHostsFile();
    }

    private synchronized List<String> addressesOf(String name) {
        return List.copyOf(addresses.get(name));
    }

    private void writeHostsFile() {
        try {
            Files.write(
                    Path.of(System.getProperty("jdk.net.hosts.file")),
                    addresses.entries().stream()
                            .map(entry -> entry.getValue() + " " + entry.getKey())
                            .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private final class Responder extends SimpleChannelInboundHandler<DatagramDnsQuery> {

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, DatagramDnsQuery query) {
            DnsQuestion question = query.recordAt(DnsSection.QUESTION);
            String name = question.name().toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
            List<String> found = addressesOf(name);
            DatagramDnsResponse response =
                    new DatagramDnsResponse(query.recipient(), query.sender(), query.id())
                            .setRecursionAvailable(true)
                            .setCode(
                                    found.isEmpty()
                                            ? DnsResponseCode.NXDOMAIN
                                            : DnsResponseCode.NOERROR)
                            .addRecord(DnsSection.QUESTION, question);
            if (question.type().equals(DnsRecordType.A)) {
                for (String address : found) {
                    byte[] bytes = InetAddress.ofLiteral(address).getAddress();
                    response.addRecord(
                            DnsSection.ANSWER,
                            new DefaultDnsRawRecord(
                                    question.name(),
                                    DnsRecordType.A,
                                    TTL_SECONDS,
                                    Unpooled.wrappedBuffer(bytes)));
                }
            }
            var _ = ctx.writeAndFlush(response);
        }
    }

    @Override
    public void close() {
        var _ = channel.close().syncUninterruptibly();
        var _ = thread.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
