package io.tempo.app.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.GoldenBlock;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.UUID;

/** A block that a server deletes while a command runs is neither damaged nor lost. */
class DeletedBlocksTest {

    @ParameterizedTest
    @CsvSource({
        "list, meta.json",
        "list, meta.compacted.json",
        "verify, meta.json",
        "verify, bloom-0"
    })
    void aDeletedBlockIsLeftOut(String name, String deletedAt, @TempDir Path folder)
            throws Exception {
        String kept = GoldenBlock.put(folder, "vParquet4").get("blockID").textValue();
        String deleted = GoldenBlock.put(folder, "vParquet5").get("blockID").textValue();
        ObjectStore files = new LocalObjectStore(folder.resolve("blocks"));
        FaultyObjectStore objects = new FaultyObjectStore(files);
        StorageCommand command = name.equals("list") ? new ListCommand() : new VerifyCommand();
        new CommandLine(command).parseArgs();
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        command.notices = new CommandWarnings(out);
        try (BlockStore server = open(files);
                CommandStorage storage =
                        new CommandStorage(
                                open(objects), ConfigLoader.defaults().storage().trace())) {
            if (deletedAt.equals(BlockStore.COMPACTED_META)) {
                Path block = folder.resolve("blocks/single-tenant").resolve(deleted);
                Files.move(block.resolve(BlockStore.META), block.resolve(deletedAt));
            }
            objects.failWhen((_, key) -> {
                if (key.endsWith(deleted + "/" + deletedAt)) {
                    server.delete(TenantId.SINGLE_TENANT, UUID.fromString(deleted));
                }
            });

            int code = command.run(storage, new Terminal(200, false, true, ZoneOffset.UTC), out);

            assertThat(text.toString()).contains(kept, "1 block").doesNotContain(deleted);
            assertThat(code).isZero();
        }
    }

    private static BlockStore open(ObjectStore objects) {
        return new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
    }
}
