package io.tempo.distributor.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Conventions by which OpenTelemetry's data is carried in the strings of Zipkin. */
final class ZipkinTags {

    /** Marks a span that came without a start time. */
    static final String ABSENT_START = "otel.zipkin.absentField.startTime";

    /** Tags that describe the resource and not the span. */
    static final Set<String> RESOURCE_KEYS =
            Set.of(
                    """
                    cloud.provider cloud.account.id cloud.region cloud.availability_zone
                    cloud.platform aws.ecs.container.arn aws.ecs.cluster.arn aws.ecs.launchtype
                    aws.ecs.task.arn aws.ecs.task.family aws.ecs.task.revision aws.eks.cluster.arn
                    aws.log.group.names aws.log.group.arns aws.log.stream.names aws.log.stream.arns
                    container.name container.id container.runtime container.image.name
                    container.image.tag deployment.environment device.id device.model.identifier
                    device.model.name device.manufacturer faas.name faas.id faas.version
                    faas.instance faas.max_memory host.id host.name host.type host.arch
                    host.image.name host.image.id host.image.version k8s.cluster.name
                    k8s.namespace.name k8s.container.name k8s.container.restart_count k8s.node.name
                    k8s.node.uid k8s.pod.name k8s.pod.uid k8s.replicaset.name k8s.replicaset.uid
                    k8s.deployment.name k8s.deployment.uid k8s.statefulset.name k8s.statefulset.uid
                    k8s.daemonset.name k8s.daemonset.uid k8s.job.name k8s.job.uid k8s.cronjob.name
                    k8s.cronjob.uid os.type os.description os.name os.version process.pid
                    process.executable.name process.executable.path process.command
                    process.command_line process.command_args process.owner process.runtime.name
                    process.runtime.version process.runtime.description service.name
                    service.namespace service.instance.id service.version telemetry.sdk.name
                    telemetry.sdk.language telemetry.sdk.version telemetry.auto.version
                    webengine.name webengine.version webengine.description opencensus.starttime
                    opencensus.exporterversion opencensus.resourcetype\
                    """
                            .split("\\s+"));

    private static final Pattern DECIMAL = Pattern.compile("-?\\d++\\.\\d++");

    private static final ObjectMapper EMBEDDED_JSON =
            new ObjectMapper(
                            JsonFactory.builder()
                                    .streamReadConstraints(
                                            StreamReadConstraints.builder()
                                                    .maxNestingDepth(32)
                                                    .maxTokenCount(FieldReader.MAX_SPAN_FIELDS)
                                                    .build())
                                    .build())
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    /** The end of an event or link: {@code {JSON}|DROPPED}. */
    private record Attributes(List<KeyValue> values, int dropped) {}

    private ZipkinTags() {}

    /**
     * The value of a tag.
     *
     * @param parse whether integers, decimals, {@code true} and {@code false} get their types
     */
    static AnyValue value(String text, boolean parse) {
        if (parse) {
            Long integer = Longs.tryParse(text);
            if (integer != null) {
                return Tags.value(integer.longValue());
            }
            if (DECIMAL.matcher(text).matches()) {
                return Tags.value(Double.parseDouble(text));
            }
            if (text.equals("true") || text.equals("false")) {
                return Tags.value(text.equals("true"));
            }
        }
        return Tags.value(text);
    }

    /** The status that a value of {@code otel.status_code} names. */
    static Status.StatusCode statusCode(String name) {
        return switch (name.toUpperCase(Locale.ROOT)) {
            case "OK", "STATUS_CODE_OK" -> Status.StatusCode.STATUS_CODE_OK;
            case "ERROR", "STATUS_CODE_ERROR" -> Status.StatusCode.STATUS_CODE_ERROR;
            default -> Status.StatusCode.STATUS_CODE_UNSET;
        };
    }

    /** The event of an annotation: {@code NAME|{JSON}|DROPPED}, or else all of it is the name. */
    static Span.Event.Builder event(long timeNanos, String text) {
        Span.Event.Builder event = Span.Event.newBuilder().setTimeUnixNano(timeNanos);
        int nameEnd = text.indexOf("|{");
        Optional<Attributes> attributes =
                nameEnd < 0 ? Optional.empty() : attributes(text.substring(nameEnd + 1));
        return attributes.isEmpty()
                ? event.setName(text)
                : event.setName(text.substring(0, nameEnd))
                        .addAllAttributes(attributes.get().values)
                        .setDroppedAttributesCount(attributes.get().dropped);
    }

    /** The link in a tag: {@code TRACE|SPAN|STATE|{JSON}|DROPPED}; empty if it is not one. */
    static Optional<Span.Link.Builder> link(String text) {
        String[] parts = text.split("\\|", 4);
        if (parts.length < 4) {
            return Optional.empty();
        }
        ByteString trace = OtlpIds.fromHex(parts[0], OtlpIds.TRACE_BYTES);
        ByteString span = OtlpIds.fromHex(parts[1], OtlpIds.SPAN_BYTES);
        return attributes(parts[3])
                .filter(attributes -> trace != null && span != null)
                .map(attributes ->
                        Span.Link.newBuilder()
                                .setTraceId(trace)
                                .setSpanId(span)
                                .setTraceState(parts[2])
                                .addAllAttributes(attributes.values)
                                .setDroppedAttributesCount(attributes.dropped));
    }

    private static Optional<Attributes> attributes(String text) {
        int bar = text.lastIndexOf('|');
        Integer dropped = Ints.tryParse(text.substring(bar + 1));
        if (bar < 0 || dropped == null || dropped < 0 || !text.startsWith("{")) {
            return Optional.empty();
        }
        try {
            JsonNode json = EMBEDDED_JSON.readTree(text.substring(0, bar));
            Tags tags = new Tags();
            json.forEachEntry((key, value) -> tags.put(key, JsonFieldReader.attribute(value)));
            return Optional.of(new Attributes(tags.toOtlp(), dropped));
        } catch (JsonProcessingException ordinaryText) {
            return Optional.empty();
        }
    }
}
