package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.util.UUID;

/** Follows the recipe of docs/backup.md, with a merge at each point of the copy. */
class BackupTest {
    private final Simulation source = new Simulation();
    private final Simulation backup = new Simulation();
    private final Simulation.Server server = source.new Server("source");

    @BeforeEach
    void twoBlocksThatAreDueToBeMerged() throws IOException {
        source.block(1, 11);
        source.block(2, 21);
        source.pass(Duration.ofHours(2));
        backup.pass(Duration.ofHours(2));
        server.turn();
    }

    /** One pass that mirrors the store folder by folder, as rsync or rclone does. */
    private void mirror(int mergeBeforeFolder) throws IOException {
        for (ObjectInfo old : backup.objects.list("")) {
            backup.objects.delete(old.key());
        }
        backup.objects.put(BackendScheduler.STATE, source.objects.get(BackendScheduler.STATE));
        int folders = 0;
        for (String folder : source.objects.listFolders("tenant/")) {
            if (folders++ == mergeBeforeFolder) {
                assertThat(server.workAll()).isOne();
            }
            for (ObjectInfo object : source.objects.list("tenant/" + folder + "/")) {
                backup.objects.put(object.key(), source.objects.get(object.key()));
            }
        }
    }

    private static void runForHours(Simulation world, Simulation.Server on) throws IOException {
        for (int hour = 0; hour < 6; hour++) {
            on.poller.poll();
            on.turn();
            on.workAll();
            world.pass(Duration.ofHours(1));
        }
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, false", "0, true", "1, true"})
    void aRestoredCopyHasEachSpanOnce(int mergeBeforeFolder, boolean secondPass)
            throws IOException {
        mirror(mergeBeforeFolder);
        if (secondPass) {
            mirror(-1);
        }

        runForHours(backup, backup.new Server("restored"));

        assertThat(backup.spans()).containsExactly(1L, 2L, 11L, 21L);
        assertThat(backup.objects.listFolders("tenant/")).hasSize(1);
    }

    @Test
    void inputsOutlastASuccessorThatLacksItsData() throws IOException {
        server.workAll();
        UUID merged = source.live().getFirst().blockId();
        source.objects.delete(BlockStore.key(TENANT, merged, BlockStore.DATA));
        runForHours(source, server);

        server.store.delete(TENANT, merged);
        runForHours(source, server);

        assertThat(source.spans()).containsExactly(1L, 2L, 11L, 21L);
    }

    @Test
    void aCommitWithoutItsBlockIsGivenUp() throws IOException {
        BlockJob job = server.scheduler.next("worker").orElseThrow();
        BlockJobResult result = server.rewriter.run(job);
        server.store.delete(TENANT, job.output());
        server.scheduler.report(job.id(), result);

        assertThat(source.spans()).containsExactly(1L, 2L, 11L, 21L);
    }
}
