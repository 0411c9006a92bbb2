package io.tempo.app.loadgen;

import com.google.common.io.BaseEncoding;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.Durations;
import com.google.rpc.RetryInfo;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.WebClientBuilder;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.RequestHeaders;

import io.tempo.app.loadgen.LoadGenerator.Answer;
import io.tempo.core.client.ClientFactories;
import io.tempo.core.load.LoadRequest;

import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletionException;

/** OTLP over gRPC on one HTTP/2 connection. */
final class GrpcConnection implements LoadGenerator.Connection {

    private static final int PREFIX = 5;

    private final ClientFactory factory =
            ClientFactories.builder().connectTimeoutMillis(60_000).build();
    private final WebClient client;

    GrpcConnection(LoadGenerator.Settings settings) {
        WebClientBuilder builder =
                WebClient.builder("h2c://" + settings.host() + ":" + settings.port())
                        .factory(factory)
                        .responseTimeoutMillis(60_000);
        settings.authorization().ifPresent(value -> builder.addHeader("authorization", value));
        client = builder.build();
    }

    private static RequestHeaders headers(LoadRequest request) {
        var builder =
                RequestHeaders.builder(
                                HttpMethod.POST,
                                "/opentelemetry.proto.collector.trace.v1.TraceService/Export")
                        .add("content-type", "application/grpc")
                        .add("te", "trailers");
        if (request.tenant() != null) {
            builder.add("x-scope-orgid", request.tenant());
        }
        if (request.isCompressed()) {
            builder.add("grpc-encoding", "gzip");
        }
        return builder.build();
    }

    @Override
    public Answer send(LoadRequest request) throws IOException {
        byte[] message = request.body();
        byte[] frame = new byte[PREFIX + message.length];
        frame[0] = (byte) (request.isCompressed() ? 1 : 0);
        frame[1] = (byte) (message.length >>> 24);
        frame[2] = (byte) (message.length >>> 16);
        frame[3] = (byte) (message.length >>> 8);
        frame[4] = (byte) message.length;
        System.arraycopy(message, 0, frame, PREFIX, message.length);
        AggregatedHttpResponse response;
        try {
            response =
                    client.execute(HttpRequest.of(headers(request), HttpData.wrap(frame)))
                            .aggregate()
                            .join();
        } catch (CompletionException e) {
            throw new IOException(e.getCause());
        }
        HttpHeaders status =
                response.trailers().contains("grpc-status")
                        ? response.trailers()
                        : response.headers();
        if ("0".equals(status.get("grpc-status"))) {
            byte[] body = response.content().array();
            return Answer.taken(
                    Arrays.copyOfRange(body, Math.min(PREFIX, body.length), body.length));
        }
        return Answer.refused(
                response.status()
                        + ", grpc-status "
                        + status.get("grpc-status")
                        + ": "
                        + status.get("grpc-message"),
                retryAfterMillis(status.get("grpc-status-details-bin")));
    }

    private static long retryAfterMillis(String details) throws InvalidProtocolBufferException {
        if (details == null) {
            return -1;
        }
        var status = com.google.rpc.Status.parseFrom(BaseEncoding.base64().decode(details));
        for (var detail : status.getDetailsList()) {
            if (detail.is(RetryInfo.class)) {
                return Durations.toMillis(detail.unpack(RetryInfo.class).getRetryDelay());
            }
        }
        return -1;
    }

    @Override
    public void close() {
        factory.close();
    }
}
