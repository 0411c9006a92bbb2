package io.tempo.distributor.format;

import com.google.protobuf.ByteString;

import io.netty.util.NetUtil;

import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * A Zipkin endpoint: a service name with an address. Absent parts are "" and 0.
 *
 * @param ipv6 in the form of RFC 5952; an IPv4-mapped address as IPv4
 */
record ZipkinEndpoint(String serviceName, String ipv4, String ipv6, long port) {

    static final ZipkinEndpoint NONE = new ZipkinEndpoint("", "", "", 0);

    /** An address of 4 or 16 bytes as text; "" for no bytes. */
    static String address(ByteString bytes, FieldReader in) {
        if (bytes.isEmpty()) {
            return "";
        }
        try {
            return NetUtil.toAddressString(InetAddress.getByAddress(bytes.toByteArray()));
        } catch (UnknownHostException e) {
            in.invalid("expected an address of 4 or 16 bytes, got " + bytes.size());
            return "";
        }
    }

    /**
     * Returns an IP address in its canonical form, and other text unchanged. It does no DNS lookup.
     */
    static String address(String text) {
        if (text.indexOf(':') < 0) {
            return text;
        }
        try {
            return NetUtil.toAddressString(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException notAnAddress) {
            return text;
        }
    }

    void putAsLocal(Tags tags) {
        put(tags, "network.local.address", "net.host.port");
    }

    void putAsRemote(Tags tags) {
        tags.putText("service.peer.name", serviceName);
        put(tags, "network.peer.address", "net.peer.port");
    }

    private void put(Tags tags, String addressKey, String portKey) {
        tags.putText(addressKey, ipv6.isEmpty() ? ipv4 : ipv6);
        if (port != 0) {
            tags.put(portKey, Tags.value(port));
        }
    }
}
