package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;

import io.tempo.core.config.StorageConfig;
import io.tempo.core.config.schema.Rendering;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Holds {@code docs/configuration.md} to the schema. */
class DocumentationTest {

    private static final Pattern ROW =
            Pattern.compile("^\\| `([a-z_0-9.\\[\\]<>]+)` \\| (?:`([^`]*)`|–) \\| (\\S.*) \\|$");

    private static String document() throws IOException {
        return Files.readString(Path.of("../..", "docs", "configuration.md"));
    }

    @Test
    void everyHonouredKeyIsListedWithItsDefault() throws IOException {
        String keys = document();
        keys = keys.substring(keys.indexOf("\n## Keys"), keys.indexOf("\n## Per-tenant overrides"));
        Map<String, String> listed = new TreeMap<>();
        
        for (String line : keys.split("\n")) {
            Matcher row = ROW.matcher(line);
            if (row.matches()) {
                listed.put(row.group(1), row.group(2) == null ? "" : row.group(2));
            } else {
                assertThat(line).matches("|## .*|### .*|\\| Key .*|\\|---.*|`<.*|These keys.*");
            }
        }
        Map<String, String> honoured = new TreeMap<>();
        Map<String, String> unsupported = new TreeMap<>();
        collect(Schema.ROOT, "", SchemaNode.Mark.HONOURED, honoured, unsupported);
        assertThat(Maps.difference(listed, honoured)).hasToString("equal");
    }

    /** A name in that section stands for all keys whose path has it; {@code *} for any letters. */
    @Test
    void everyKeyThatWarnsIsListed() throws IOException {
        String text = document().replaceAll("(?s).*\n## Keys without effect|\n## Where.*", "");
        Map<String, String> honoured = new TreeMap<>();
        Map<String, String> unsupported = new TreeMap<>();
        collect(Schema.ROOT, "", SchemaNode.Mark.HONOURED, honoured, unsupported);
        Set<String> unlisted = new TreeSet<>(unsupported.keySet());
        unlisted.removeIf(key -> key.startsWith("internal_server."));
        for (MatchResult name : Pattern.compile("`([\\w.*]+)`").matcher(text).results().toList()) {
            String regex = name.group(1).replace(".", "\\.").replace("*", "\\w*");
            Predicate<String> named =
                    Pattern.compile("(^|\\.)" + regex + "($|[.\\[])").asPredicate();
            assertThat(unsupported.keySet()).as(name.group()).anyMatch(named);
            unlisted.removeIf(named);
        }
        assertThat(unlisted).isEmpty();
    }

    /** As documented: what follows from the machine is not its name here. */
    private static String defaultOf(SchemaNode.Leaf leaf) {
        boolean machine = leaf.name().equals("instance_id");
        return machine ? "<hostname>" : Rendering.defaultOf(leaf);
    }

    /** Keys that several receivers, clients or filter policies share are listed once. */
    private static String listed(String path) {
        String shared =
                path.replaceFirst("jaeger\\.protocols\\.grpc\\.(?!endpoint)", "otlp.protocols.grpc.")
                        .replaceFirst(
                                "(zipkin|jaeger\\.protocols\\.thrift_http)\\.(?!endpoint|parse)",
                                "otlp.protocols.http.")
                        .replaceFirst("thrift_binary\\.(?!endpoint)", "thrift_compact.")
                        .replaceFirst(
                                "overrides\\.user_conf\\w+\\.client\\.(?=\\w+\\.)", "storage.trace.")
                        .replaceFirst("internal_(?=server\\.(http_)?tls)", "")
                        .replaceFirst("^server\\.(http|grpc)_tls_config\\.", "<listener>.")
                        .replaceFirst(".*otlp\\.protocols\\.\\w+\\.(?=tls\\.)", "<receiver>.")
                        .replaceFirst("(ingest\\.kafka|.*grpc_client_config)(?=\\.tls_)", "<client>")
                        .replaceFirst(".*(?=\\.tls_config\\.)", "<http_client>")
                        .replace("kafka.auth.tls.", "kafka.tls.")
                        .replace("kafka.auth.plain_text.", "kafka.auth.sasl.");
        shared =
                shared.replaceFirst(
                        "^alertmanager\\.(?=headers|basic_auth|authorization|bearer_|oauth2|.*proxy)",
                        "metrics_generator.storage.remote_write[].");
        return shared.replaceFirst(
                ".*(filter_policies\\[])\\.(include|include_any|exclude)\\.", "$1.include.");
    }

    private static void collect(
            SchemaNode.Block block,
            String path,
            SchemaNode.Mark outer,
            Map<String, String> honoured,
            Map<String, String> unsupported) {
        for (SchemaNode child : block.children().values()) {
            String childPath = path.isEmpty() ? child.name() : path + "." + child.name();
            SchemaNode.Mark mark = child.mark().within(outer);
            switch (child) {
                case SchemaNode.Leaf leaf -> {
                    switch (mark) {
                        case HONOURED -> honoured.put(listed(childPath), defaultOf(leaf));
                        case UNSUPPORTED -> unsupported.put(childPath, defaultOf(leaf));
                        case SILENT -> {}
                    }
                }
                case SchemaNode.Block inner -> {
                    boolean list = inner.shape() == SchemaNode.Shape.LIST;
                    String innerPath = childPath + (list ? "[]" : "");
                    collect(inner, innerPath, mark, honoured, unsupported);
                }
            }
        }
    }

    @Test
    void itsExamplesLoad() throws IOException {
        List<String> examples = new ArrayList<>();
        Matcher block = Pattern.compile("```yaml\n(.*?)```", Pattern.DOTALL).matcher(document());
        while (block.find()) {
            examples.add(block.group(1));
        }
        assertThat(examples).hasSize(3);
        LoadedConfig loaded = Documents.load(examples.get(0));
        assertThat(loaded.warnings()).isEmpty();
        TenantLimits limits =
                TenantLimits.parse("example", examples.get(1), loaded);
        assertThat(limits.byTenant()).containsOnlyKeys("team-a", "*");
        assertThat(TenantLimits.parse("example", examples.get(2), loaded).byTenant())
                .containsOnlyKeys("shop", "*");
    }

    @Test
    void theSampleFileLoads() throws IOException {
        LoadedConfig loaded =
                Documents.load(Files.readString(Path.of("../..", "config", "single-process.yaml")));
        assertThat(loaded.warnings()).isEmpty();
        // Started with it, a process goes on where one without a file left off.
        StorageConfig.Trace storage = loaded.config().storage().trace();
        assertThat(storage.local()).isEqualTo(ConfigLoader.defaults().storage().trace().local());
        assertThat(storage.block()).isEqualTo(ConfigLoader.defaults().storage().trace().block());
        assertThat(loaded.config().liveStore()).isEqualTo(ConfigLoader.defaults().liveStore());
    }
}
