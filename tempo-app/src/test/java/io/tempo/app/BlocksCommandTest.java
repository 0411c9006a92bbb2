package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.core.testing.Golden;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** The output of {@code tempo blocks} for the blocks of a folder. */
class BlocksCommandTest {

    /** Ids of Tempo's blocks, of vParquet5 and vParquet4. */
    private static final String NEWER = "ca1b6b2a-615d-48c8-a951-f6b51b5d1924";

    private static final String OLDER = "487be99b-f632-4f63-a6fd-992af358648d";

    @TempDir private Path folder;

    private Path blocks() {
        return folder.resolve("blocks");
    }

    private Outcome blocks(String... arguments) {
        List<String> all = new ArrayList<>(List.of("blocks"));
        all.addAll(List.of(arguments));
        all.add("--storage.trace.local.path=" + blocks());
        return Outcome.of(all.toArray(String[]::new));
    }

    private String put(String format) throws IOException {
        return GoldenBlock.put(folder, format).get("blockID").textValue();
    }

    @Test
    void listsBlocksOfAllVersions() throws IOException {
        String four = put("vParquet4");
        String five = put("vParquet5");
        Outcome list = blocks("list", "--width", "150");
        assertThat(list.code()).as(list.err()).isZero();
        assertThat(list.out().lines())
                .anySatisfy(line -> assertThat(line).contains(four, " 320 ", " 3129 ", "vParquet4"))
                .anySatisfy(line -> assertThat(line).contains(five, " 320 ", " 3129 ", "vParquet5"))
                .last()
                .asString()
                .startsWith("2 blocks, 640 traces, 6258 spans, ");
    }

    @Test
    void listsWhatTheMetasSayAsJson() throws IOException {
        put("vParquet5");
        Files.move(
                blocks().resolve("single-tenant").resolve(NEWER).resolve("meta.json"),
                blocks().resolve("single-tenant").resolve(NEWER).resolve("meta.compacted.json"));
        JsonNode block = Golden.parse(blocks("list", "--json").out()).get("blocks").get(0);
        assertThat(block.get("blockID").textValue()).isEqualTo(NEWER);
        assertThat(block.get("totalObjects").intValue()).isEqualTo(320);
        assertThat(block.get("totalSpans").intValue()).isEqualTo(3129);
        assertThat(block.get("compacted").booleanValue()).isTrue();
    }

    @Test
    void leavesOutAndNamesABlockWithADamagedMeta() throws IOException {
        put("vParquet4");
        put("vParquet5");
        Files.writeString(
                blocks().resolve("single-tenant").resolve(NEWER).resolve("meta.json"), "{");
        Outcome list = blocks("list");
        assertThat(list.code()).isEqualTo(3);
        assertThat(blocks("list", "--json").code()).isEqualTo(3);
        assertThat(list.out()).contains("1 block,");
        assertThat(list.err()).startsWith("warning: block single-tenant/" + NEWER).hasLineCount(1);
    }

    private Path file(String block, String name) {
        return blocks().resolve("single-tenant").resolve(block).resolve(name);
    }

    @Test
    void compactedBlocksAreNotInTheTotal() throws IOException {
        put("vParquet4");
        put("vParquet5");
        Files.move(file(OLDER, "meta.json"), file(OLDER, "meta.compacted.json"));
        Outcome list = blocks("list");
        assertThat(list.code()).as(list.err()).isZero();
        assertThat(list.out()).contains(OLDER, "1 block, 320 traces, ", "1 compacted not counted");
    }

    @ParameterizedTest
    @ValueSource(strings = {"meta", "both metas", "successor"})
    void aLostBlockIsNamed(String lost) throws IOException {
        put("vParquet5");
        switch (lost) {
            case "meta" -> Files.move(file(NEWER, "meta.json"), file(NEWER, "meta.copy.json"));
            case "both metas" -> Files.delete(file(NEWER, "meta.json"));
            default -> {
                Files.move(file(NEWER, "meta.json"), file(NEWER, "meta.compacted.json"));
                Files.writeString(file(NEWER, "successor"), OLDER);
            }
        }
        Outcome verify = blocks("verify");
        assertThat(verify.code()).isOne();
        assertThat(verify.out()).contains("damaged  single-tenant/" + NEWER, "1 damaged");
    }

    @Test
    void unfinishedAndUnpublishedBlocksAreNotLost() throws IOException {
        put("vParquet4");
        put("vParquet5");
        // As the output of a compaction, it has the traces of a live block.
        Files.delete(file(NEWER, "meta.json"));
        Path unfinished = file(UUID.randomUUID().toString(), "data.parquet");
        Files.createDirectories(unfinished.getParent());
        Files.writeString(unfinished, "PAR1");
        Outcome verify = blocks("verify");
        assertThat(verify.code()).as(verify.out()).isZero();
        assertThat(verify.out()).contains("1 block verified");
    }

    @Test
    void verifyFailsWithoutBlocks() throws IOException {
        put("vParquet5");
        Outcome typo = blocks("verify", "--tenant", "typo", "--json");
        assertThat(typo.code()).isOne();
        assertThat(typo.err()).contains("typo has no blocks; the tenants are: single-tenant");
        Outcome above = Outcome.of("blocks", "verify", "-storage.trace.local.path=" + folder);
        assertThat(above.code()).isOne();
        assertThat(above.err()).contains("they may be in " + blocks());
    }

    @Test
    void saysWhereBlocksMayBe() throws IOException {
        put("vParquet5");
        Outcome above = Outcome.of("blocks", "list", "-storage.trace.local.path", folder + "");
        assertThat(above.out()).contains("no blocks in " + folder, blocks().toString());
        Outcome none = Outcome.of("blocks", "list", "-storage.trace.local.path=" + folder + "/no");
        assertThat(none.code()).isOne();
        assertThat(none.err()).contains("there is no folder " + folder + "/no").hasLineCount(1);
        assertThat(folder.resolve("no")).doesNotExist();
    }

    @Test
    void takesTheStorageFromAConfigurationWhateverItsTarget() throws IOException {
        put("vParquet5");
        Path file = folder.resolve("tempo.yaml");
        Files.writeString(
                file,
                """
                target: querier
                storage: {trace: {backend: local, local: {path: "%s"}}}
                """
                        .formatted(blocks()));
        assertThat(Outcome.of("blocks", "list", "-config.file", file.toString()).out())
                .contains(NEWER);
        Files.writeString(file, "storage: {trace: {backend: floppy}}");
        Outcome wrong = Outcome.of("blocks", "list", "--config.file=" + file);
        assertThat(wrong.code()).isOne();
        assertThat(wrong.err()).contains("storage.trace.backend").hasLineCount(1);
    }

    @Test
    void showsWhatTakesSpaceInABlock() throws IOException {
        put("vParquet5");
        Outcome block = blocks("inspect", "ca1b");
        assertThat(block.code()).as(block.err()).isZero();
        assertThat(block.out().lines())
                .anyMatch(line -> line.matches("block +" + NEWER))
                .anyMatch(line -> line.matches("spans +3129"))
                .anyMatch(line -> line.matches(" *0 +320 +.*kB"))
                .anyMatch(line -> line.matches("rs.ss.Spans.Name +dictionary +snappy +3129 .*%"))
                .anyMatch(line -> line.matches("span.http.route +dictionary .*"));
        JsonNode json = Golden.parse(blocks("inspect", NEWER, "--json").out());
        assertThat(json.at("/rowGroups/0/traces").intValue()).isEqualTo(320);
        assertThat(json.get("columns"))
                .anySatisfy(column ->
                        assertThat(column.path("attribute").asText())
                                .isEqualTo("resource.k8s.pod.name"));
    }

    @Test
    void aBlockIsNamedAsErrorsNameIt() throws IOException {
        put("vParquet5");
        String key = "single-tenant/" + NEWER + "/data.parquet";
        assertThat(blocks("inspect", key).code()).isZero();
        assertThat(blocks("inspect", "other/" + NEWER).err())
                .startsWith("there is no block other/" + NEWER + " in ")
                .hasLineCount(1);
    }

    @Test
    void aBeginningHasToBeThatOfOneBlock() throws IOException {
        put("vParquet5");
        Path copy = blocks().resolve("other-tenant").resolve(NEWER);
        Files.createDirectories(copy);
        Files.writeString(copy.resolve("meta.json"), "{}");
        Outcome several = blocks("inspect", "ca");
        assertThat(several.code()).isOne();
        assertThat(several.err())
                .contains("ca matches 2 blocks", "other-tenant/" + NEWER)
                .hasLineCount(1);
        assertThat(blocks("inspect", "ca", "--tenant", "single-tenant").code()).isZero();
    }

    @Test
    void verifiesBlocksAndNamesWhatIsDamaged() throws IOException {
        String four = put("vParquet4");
        put("vParquet5");
        assertThat(blocks("verify"))
                .satisfies(all -> assertThat(all.code()).as(all.out()).isZero())
                .satisfies(
                        all -> assertThat(all.out()).contains("2 blocks verified, none damaged"));

        Path index = blocks().resolve("single-tenant").resolve(NEWER).resolve("index");
        Files.writeString(index, "{");
        Outcome damaged = blocks("verify");
        assertThat(damaged.code()).isOne();
        assertThat(damaged.out())
                .contains("damaged  single-tenant/" + NEWER)
                .contains("single-tenant/" + NEWER + "/index: ")
                .contains("ok       single-tenant/" + four)
                .endsWith("2 blocks verified, 1 damaged" + System.lineSeparator());
        assertThat(blocks("verify", four).code()).isZero();
        JsonNode json = Golden.parse(blocks("verify", "--json").out());
        assertThat(json.get("verifiedBlocks").intValue()).isEqualTo(2);
        assertThat(json.at("/damagedBlocks/0/blockID").textValue()).isEqualTo(NEWER);
    }

    @Test
    void verifiesPinsAlsoOfATenantWithoutBlocks() throws IOException {
        TraceId trace = TraceId.fromHex("7");
        PinStore pins = new PinStore(new LocalObjectStore(blocks()));
        TracesData.Builder spans = TracesData.newBuilder();
        spans.addResourceSpansBuilder()
                .addScopeSpansBuilder()
                .addSpansBuilder()
                .setName("checkout");
        Pin pin =
                pins.write(
                        new TenantId("shop"), trace, Json.MAPPER.createObjectNode(), spans.build());
        pins.commit(pin);
        Outcome intact = blocks("verify", "--tenant", "shop");
        assertThat(intact.code()).as(intact.err()).isZero();
        assertThat(intact.out()).contains("1 pin verified, none damaged");

        Path file = blocks().resolve(pin.name() + ".otlp");
        byte[] content = Files.readAllBytes(file);
        content[content.length - 1] ^= 1;
        Files.write(file, content);
        put("vParquet5");

        Outcome damaged = blocks("verify");
        assertThat(damaged.code()).isOne();
        assertThat(damaged.out())
                .contains(
                        "damaged  pin of trace shop/" + trace.toHex(),
                        "checksum",
                        "1 block verified, none damaged",
                        "1 pin verified, 1 damaged");
        assertThat(
                        Golden.parse(blocks("verify", "--json").out())
                                .at("/damagedPins/0/traceID")
                                .textValue())
                .isEqualTo(trace.toHex());
        assertThat(blocks("verify", "--tenant", "single-tenant").code()).isZero();
    }

    @Test
    void convertsABlockIntoAFolder() throws IOException {
        put("vParquet5");
        Path target = folder.resolve("converted");
        Outcome converted =
                blocks(
                        "convert",
                        "ca1b",
                        "--to",
                        target.toString(),
                        "--format",
                        "vparquet4",
                        "--dedicated-columns",
                        "span.url.path,resource.k8s.pod.name,span.server.port:int");
        assertThat(converted.code()).as(converted.err()).isZero();
        assertThat(converted.out()).startsWith("single-tenant/" + NEWER + " is now single-tenant/");
        assertThat(converted.err())
                .contains(
                        "server.port gets no dedicated column",
                        "k8s.pod.name gets no dedicated column")
                .hasLineCount(2);

        String there = "--storage.trace.local.path=" + target;
        JsonNode block =
                Golden.parse(Outcome.of("blocks", "list", "--json", there).out()).at("/blocks/0");
        assertThat(block.get("format").textValue()).isEqualTo("vParquet4");
        assertThat(block.get("totalSpans").intValue()).isEqualTo(3129);
        assertThat(block.get("dedicatedColumns")).hasToString("[{\"n\":\"url.path\"}]");
        assertThat(Outcome.of("blocks", "verify", there).code()).isZero();
        assertThat(blocks("list").out()).contains("1 block,", NEWER).doesNotContain("compacted");

        Outcome same = blocks("convert", NEWER, "--to=" + blocks());
        assertThat(same.code()).isEqualTo(2);
        assertThat(same.err()).contains("use --replace").hasLineCount(1);

        Outcome twice = blocks("convert", NEWER, "--to=" + target);
        assertThat(twice.code()).isOne();
        assertThat(twice.err()).contains("would count twice").hasLineCount(1);
        assertThat(Outcome.of("blocks", "list", there).out()).contains("1 block,");
    }

    @Test
    void aReplacedBlockIsNotConvertedSinceItMayHaveRedactedTraces() throws IOException {
        put("vParquet4");
        assertThat(blocks("convert", "--replace", OLDER).code()).isZero();
        Path target = folder.resolve("converted");
        Path old = blocks().resolve("single-tenant").resolve(OLDER);

        Outcome marked = blocks("convert", OLDER, "--to=" + target);
        // As before the scheduler has marked it, or after it was restored from a backup.
        Files.move(old.resolve("meta.compacted.json"), old.resolve("meta.json"));
        Outcome unmarked = blocks("convert", OLDER, "--to=" + target);

        for (Outcome refused : List.of(marked, unmarked)) {
            assertThat(refused.code()).isOne();
            assertThat(refused.err()).contains("is already compacted").hasLineCount(1);
        }
        assertThat(target.resolve("single-tenant")).doesNotExist();
    }

    @Test
    void aConvertedBlockTakesThePlaceOfTheOldOneIfAsked() throws IOException {
        put("vParquet4");
        JsonNode converted =
                Golden.parse(
                        blocks("convert", "--replace", "--format=vParquet5", "--json", OLDER)
                                .out());
        String id = converted.at("/blocks/0/blockID").textValue();
        assertThat(blocks("list", "--width=200").out().lines())
                .anySatisfy(line -> assertThat(line).contains(id, " 3129 ", "vParquet5  1"))
                .anySatisfy(line -> assertThat(line).contains(OLDER, "vParquet4  0 compacted"));
        assertThat(blocks("verify", id, OLDER).code()).isZero();

        Outcome again = blocks("convert", "--replace", OLDER);
        assertThat(again.code()).isOne();
        assertThat(again.err()).contains("is already compacted").hasLineCount(1);
    }

    @Test
    void aBlockThatIsDamagedOrBeingWrittenIsNotReplaced() throws IOException {
        put("vParquet5");
        Path block = blocks().resolve("single-tenant").resolve(NEWER);
        Files.writeString(block.resolve("nocompact.flg"), "");
        assertThat(blocks("convert", "--replace", NEWER).err())
                .contains("is still being written")
                .hasLineCount(1);
        Files.delete(block.resolve("nocompact.flg"));

        byte[] data = Files.readAllBytes(block.resolve("data.parquet"));
        Arrays.fill(data, 50_000, 200_000, (byte) 1);
        Files.write(block.resolve("data.parquet"), data);
        Outcome damaged = blocks("convert", "--replace", NEWER);
        assertThat(damaged.code()).isOne();
        assertThat(damaged.err()).contains(NEWER + "/data.parquet").hasLineCount(1);
        try (Stream<Path> left = Files.list(blocks().resolve("single-tenant"))) {
            assertThat(left).containsExactly(block);
        }
        assertThat(block.resolve("meta.json")).exists();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    convert ca                                           | --to
                    convert ca --replace --to x                          | mutually exclusive
                    convert --replace                                    | BLOCK
                    convert ca --replace --format vParquet3              | expected vParquet4 or vParquet5
                    convert ca --replace --dedicated-columns http.route  | such as span.http.route
                    convert ca --replace --dedicated-columns span.a,.a   | such as span.http.route
                    convert ca --replace --dedicated-columns span.a,span.a | span.a is listed twice
                    list --tenant a/b                                    | --tenant
                    """)
    void saysWhatIsWrongWithACommandLine(String line, String said) throws IOException {
        put("vParquet5");
        Outcome outcome = blocks(line.split(" "));
        assertThat(outcome.code()).isEqualTo(2);
        assertThat(outcome.err()).contains(said).hasLineCount(1);
    }
}
