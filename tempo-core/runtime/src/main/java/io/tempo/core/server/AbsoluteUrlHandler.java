package io.tempo.core.server;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Accepts a whole URL in a request line of HTTP/1.1, as some proxies send it (RFC 9112, 3.2.2). As
 * a handler of a connection, it makes the URL's host the request's, for the check of host names.
 */
final class AbsoluteUrlHandler extends ChannelInboundHandlerAdapter {

    private static final Pattern ORIGIN = Pattern.compile("(?i)https?://([^/?#]+)/?");

    /** The path and the query of a URL; any other text stays as it is. */
    static String path(String target) {
        Matcher origin = ORIGIN.matcher(target);
        return origin.lookingAt() ? "/" + target.substring(origin.end()) : target;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request && !request.uri().startsWith("/")) {
            Matcher origin = ORIGIN.matcher(request.uri());
            if (origin.lookingAt()) {
                request.headers().set(HttpHeaderNames.HOST, origin.group(1));
            }
        }
        ctx.fireChannelRead(message);
    }
}
