package io.tempo.metricsgen.remotewrite;

/**
 * The versions of Prometheus' remote write protocol. Queues on disk store the ordinal.
 *
 * @see <a href="https://prometheus.io/docs/specs/prw/remote_write_spec/">remote write 1.0</a>
 * @see <a href="https://prometheus.io/docs/specs/prw/remote_write_spec_2_0/">remote write 2.0</a>
 */
enum RequestFormat {
    V1("prometheus.WriteRequest", "application/x-protobuf", "0.1.0"),
    V2(
            "io.prometheus.write.v2.Request",
            "application/x-protobuf;proto=io.prometheus.write.v2.Request",
            "2.0.0");

    private final String message;
    final String contentType;

    /** The protocol version, as its header gives it. */
    final String version;

    RequestFormat(String message, String contentType, String version) {
        this.message = message;
        this.contentType = contentType;
        this.version = version;
    }

    /** The format with a message's full name, one of those that the configuration allows. */
    static RequestFormat of(String message) {
        return message.equals(V2.message) ? V2 : V1;
    }
}
