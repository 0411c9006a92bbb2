package io.tempo.core.config.loader;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Decoder;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.Section;
import io.tempo.core.config.schema.YamlNode;
import io.tempo.core.json.Json;
import io.tempo.core.json.JsonBody;
import io.tempo.core.model.GoDuration;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The limits that a tenant may set for itself, as the JSON document of {@code /api/overrides}. Its
 * keys are a subset of {@code overrides.defaults}. Rates, sizes and retention are not among them,
 * so a lost or damaged document never deletes data. Immutable.
 */
public final class UserLimits {

    /** The size limit of a document. */
    public static final int MAX_BYTES = 128 << 10;

    /** Sets nothing. */
    public static final UserLimits NONE = new UserLimits(JsonNodeFactory.instance.objectNode());

    private static final String GENERATOR = "metrics_generator.";
    private static final String PROCESSORS = GENERATOR + "processors";

    private static final List<String> KEYS =
            List.of(
                    "forwarders",
                    "cost_attribution.dimensions",
                    PROCESSORS,
                    GENERATOR + "disable_collection",
                    GENERATOR + "collection_interval",
                    GENERATOR + "trace_id_label_name",
                    GENERATOR + "ingestion_time_range_slack",
                    GENERATOR + "generate_native_histograms",
                    GENERATOR + "native_histogram_max_bucket_number",
                    GENERATOR + "native_histogram_bucket_factor",
                    GENERATOR + "native_histogram_min_reset_duration",
                    GENERATOR + "span_name_sanitization",
                    GENERATOR + "processor");

    private static final List<String> INTRINSICS =
            List.of("service", "span_name", "span_kind", "status_code", "status_message");

    private static final Position NOWHERE = new Position("", 0, 0);

    private final ObjectNode document;

    private UserLimits(ObjectNode document) {
        this.document = document;
    }

    /**
     * Reads a document.
     *
     * @throws IllegalArgumentException naming each key that is wrong
     */
    public static UserLimits parse(byte[] json) {
        return NONE.patched(json);
    }

    /**
     * The result of a JSON merge patch (RFC 7396).
     *
     * @throws IllegalArgumentException naming each key that is wrong
     */
    public UserLimits patched(byte[] patch) {
        UserLimits limits = new UserLimits(merge(document.deepCopy(), read(patch)));
        limits.check();
        return limits;
    }

    private static ObjectNode read(byte[] json) {
        checkSize(json.length);
        if (JsonBody.parse(json) instanceof ObjectNode object) {
            return object;
        }
        throw new IllegalArgumentException("expected a JSON object");
    }

    private static void checkSize(int bytes) {
        if (bytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "the document has %d bytes, expected at most %d".formatted(bytes, MAX_BYTES));
        }
    }

    private static ObjectNode merge(ObjectNode target, ObjectNode patch) {
        for (Map.Entry<String, JsonNode> field : patch.properties()) {
            String key = field.getKey();
            if (field.getValue().isNull()) {
                target.remove(key);
            } else if (field.getValue() instanceof ObjectNode inner) {
                merge(
                        target.get(key) instanceof ObjectNode old ? old : target.putObject(key),
                        inner);
            } else {
                target.set(key, field.getValue());
            }
        }
        return target;
    }

    private void check() {
        checkKeys(document, "");
        Section limits = Section.zero(Schema.LIMITS);
        List<ConfigProblem> problems = new ArrayList<>(decode(limits));
        if (problems.isEmpty()) {
            new LimitChecks(Map.of(), problems, QueryValidator.REFUSE_ALL).limits(limits, "");
            checkValues(limits, problems);
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(
                    problems.stream()
                            .limit(20)
                            .map(p -> p.path().replaceFirst("^\\.", "") + ": " + p.message())
                            .collect(Collectors.joining("\n")));
        }
        checkSize(toBytes().length);
    }

    private static void checkKeys(JsonNode block, String prefix) {
        for (Map.Entry<String, JsonNode> field : block.properties()) {
            String path = prefix + field.getKey();
            if (KEYS.contains(path)) {
                continue;
            }
            if (KEYS.stream().noneMatch(key -> key.startsWith(path + "."))) {
                throw new IllegalArgumentException(
                        "unknown field \"%s\"; the API can set %s"
                                .formatted(path, String.join(", ", KEYS)));
            }
            checkKeys(field.getValue(), path + ".");
        }
    }

    private static void checkValues(Section limits, List<ConfigProblem> problems) {
        BiConsumer<String, String> wrong =
                (key, message) -> problems.add(new ConfigProblem(null, GENERATOR + key, message));
        Section generator = limits.section("metrics_generator");
        Duration interval = generator.duration("collection_interval");
        if (generator.isWritten("collection_interval")
                && (interval.compareTo(Duration.ofSeconds(15)) < 0
                        || interval.compareTo(Duration.ofMinutes(5)) > 0)) {
            wrong.accept(
                    "collection_interval",
                    "expected 15s to 5m, found " + GoDuration.format(interval));
        }
        Duration slack = generator.duration("ingestion_time_range_slack");
        if (slack.compareTo(Duration.ofHours(12)) > 0) {
            wrong.accept(
                    "ingestion_time_range_slack",
                    "expected 0s to 12h, found " + GoDuration.format(slack));
        }
        String label = generator.text("trace_id_label_name");
        if (!label.isEmpty() && !LimitChecks.isLabel(label)) {
            wrong.accept(
                    "trace_id_label_name", "expected letters, digits and _, found '" + label + "'");
        }
        Section processors = generator.section("processor");
        for (String name : List.of("service_graphs", "span_metrics")) {
            List<Double> buckets = processors.section(name).decimals("histogram_buckets");
            if (!buckets.equals(buckets.stream().sorted().distinct().toList())) {
                wrong.accept(
                        "processor." + name + ".histogram_buckets",
                        "expected strictly increasing numbers, found " + buckets);
            }
        }
        Section spans = processors.section("span_metrics");
        for (String name : spans.boolMap("intrinsic_dimensions").keySet()) {
            if (!INTRINSICS.contains(name)) {
                wrong.accept(
                        "processor.span_metrics.intrinsic_dimensions",
                        "expected some of " + INTRINSICS + ", found '" + name + "'");
            }
        }
    }

    private List<ConfigProblem> decode(Section into) {
        Decoder decoder = new Decoder();
        decoder.decode((YamlNode.Mapping) yaml(document), into, "");
        return decoder.problems();
    }

    private static YamlNode yaml(JsonNode json) {
        if (json.isObject()) {
            return new YamlNode.Mapping(
                    NOWHERE,
                    json.propertyStream()
                            .map(f -> new YamlNode.Entry(NOWHERE, f.getKey(), yaml(f.getValue())))
                            .toList());
        }
        return json.isArray()
                ? new YamlNode.Sequence(NOWHERE, json.valueStream().map(UserLimits::yaml).toList())
                : new YamlNode.Scalar(NOWHERE, json.asText(), !json.isTextual());
    }

    /** A copy of {@code limits} in which the keys of this document are replaced. */
    public Section over(Section limits) {
        Section merged = limits.copy();
        decode(merged);
        return merged;
    }

    /**
     * The keys that an API client could set and that are written in a tenant's entry of the runtime
     * file, except the list of processors.
     */
    public static List<String> writtenIn(Section limits) {
        return leaves().filter(key -> !key.equals(PROCESSORS) && limits.isWrittenAt(key)).toList();
    }

    /** The values that {@code limits} has for the keys of such a document. */
    public static UserLimits of(Section limits) {
        ObjectNode document = Json.MAPPER.createObjectNode();
        for (String key : leaves().toList()) {
            Object value = limits.at(key);
            if (value != null && !value.equals("") && !value.equals(Duration.ZERO)) {
                int dot = key.lastIndexOf('.');
                String parent = dot < 0 ? "" : "/" + key.substring(0, dot).replace('.', '/');
                document.withObject(JsonPointer.compile(parent))
                        .set(key.substring(dot + 1), json(value));
            }
        }
        return new UserLimits(document);
    }

    /** The paths of all values and lists that a document can have. */
    private static Stream<String> leaves() {
        return KEYS.stream().flatMap(key -> leaves(key, Schema.LIMITS, key));
    }

    private static Stream<String> leaves(String path, SchemaNode.Block block, String rest) {
        int dot = rest.indexOf('.');
        SchemaNode node = block.children().get(dot < 0 ? rest : rest.substring(0, dot));
        if (!(node instanceof SchemaNode.Block inner) || inner.shape() != SchemaNode.Shape.ONE) {
            return Stream.of(path);
        }
        return dot >= 0
                ? leaves(path, inner, rest.substring(dot + 1))
                : inner.children().keySet().stream()
                        .flatMap(key -> leaves(path + "." + key, inner, key));
    }

    private static JsonNode json(Object value) {
        return switch (value) {
            case Section section -> {
                ObjectNode object = Json.MAPPER.createObjectNode();
                section.schema().children().keySet().stream()
                        .filter(key -> section.get(key) != null)
                        .forEach(key -> object.set(key, json(section.get(key))));
                yield object;
            }
            case List<?> items ->
                    Json.MAPPER
                            .createArrayNode()
                            .addAll(items.stream().map(UserLimits::json).toList());
            case Duration time -> Json.MAPPER.getNodeFactory().textNode(GoDuration.format(time));
            default -> Json.MAPPER.valueToTree(value);
        };
    }

    /** The document in UTF-8. As in Tempo, all blocks are present, even if they are empty. */
    public byte[] toBytes() {
        return toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        ObjectNode all = document.deepCopy();
        all.withObjectProperty("cost_attribution");
        ObjectNode processor = all.withObject("/metrics_generator/processor");
        List.of("service_graphs", "span_metrics", "host_info")
                .forEach(processor::withObjectProperty);
        return all.toString();
    }
}
