package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.SimulatedProcess;
import io.tempo.simulation.Volume;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A store that fails, loses objects, or is unmounted. */
final class StoreEvents {

    private static final String TENANT = Model.TENANTS.getFirst();

    /** The scheduler restores a block that has lost its meta or its successor within this time. */
    private static final Duration REPAIR = Duration.ofHours(6);

    private static final Pattern REPLACES = Pattern.compile("\"replaces\":\\[([^]]+)]");

    private final Model model;
    private final List<String> truncated = new ArrayList<>();
    private Instant repaired = Instant.MIN;

    StoreEvents(Model model) {
        this.model = model;
    }

    /** Some requests fail, and the responses of others are lost. */
    void failRequests() {
        model.senders.push();
        if (model.deployment.mode() == Mode.BUCKET_LOG) {
            // They could be refused for as long as this lasts.
            model.senders.sendLateSpansBefore(Instant.MAX);
        }
        model.senders.whileOwnersStall(this::runWithFailingRequests);
    }

    private void runWithFailingRequests() {
        model.simulation.storeFaults().fail(someRequests());
        model.simulation.storeFaults().loseResponses(someRequests());
        model.run(model.random.nextInt(3, 12));
        if (model.random.nextBoolean()) {
            // Windows close, and blocks expire and are deleted.
            model.tick(Model.LONG_TICK);
            model.tick(Model.LONG_TICK);
            model.oracle.delayDeletionFrom(model.now());
        }
        model.simulation.storeFaults().heal();
        model.oracle.hinderUntil(model.now());
        model.run(3);
    }

    /** Chosen by operation and file name, so that the order of requests does not matter. */
    private BiPredicate<String, String> someRequests() {
        long salt = model.random.nextLong();
        return (operation, key) -> {
            if (key.startsWith("@peers/trial-")) {
                // A replica that restarts after a crash would exit, and the model has no retry.
                return false;
            }
            String kind = operation + key.substring(key.lastIndexOf('/') + 1);
            return new Random(salt * 31 + kind.hashCode() * 0x9e3779b9L).nextInt(12) == 0;
        };
    }

    /** For days, one replaced block cannot be deleted. Blocks of other hours must still go. */
    void failToDeleteOneBlock() {
        model.senders.pushBurst();
        model.pass(Duration.ofHours(4));
        String[] stuck = {""};
        BiPredicate<String, String> isStuck =
                (operation, key) -> {
                    if (operation.equals("delete") && stuck[0].isEmpty() && isReplacedBlock(key)) {
                        stuck[0] = Model.folder(key);
                        model.oracle.undeletable = stuck[0];
                        model.coverage.add(Mechanism.UNDELETABLE_BLOCK);
                    }
                    return operation.equals("delete") && key.equals(stuck[0] + "data.parquet");
                };
        model.simulation.storeFaults().fail(isStuck);
        model.senders.pushBurst();
        model.pass(Policy.LONGEST.plusDays(1));
        model.simulation.storeFaults().heal();
        model.oracle.hinderUntil(model.now());
        model.oracle.undeletable = "";
    }

    private boolean isReplacedBlock(String key) {
        String folder = Model.folder(key);
        return folder.startsWith(TENANT + "/")
                && model.exists(folder + "meta.compacted.json")
                && model.exists(folder + "data.parquet")
                && !model.exists(folder + "expired.json");
    }

    /** As a copy of the bucket does that meets the renaming of a meta. */
    void loseAMeta() {
        model.flush();
        // A block of Tempo has no copy of its meta, and without a meta it looks unfinished.
        List<String> live = new ArrayList<>(model.blocksWith(TENANT, "meta.json"));
        live.retainAll(model.blocksWith(TENANT, "meta.copy.json"));
        model.hasEffect = !live.isEmpty();
        if (!live.isEmpty()) {
            model.deployment.storage().delete(model.pick(live) + "meta.json");
            recover();
        }
    }

    /**
     * The folder of a block that was just merged is missing, as in a copy that was made during the
     * merge. It may come back after its inputs have been restored.
     */
    void loseAMergedBlock() {
        Optional<String> merged = mergedBlock();
        model.coverage.addIf(
                merged.isPresent() && model.redactions.areOpen(),
                Mechanism.BLOCK_LOST_DURING_REDACTION);
        model.hasEffect = merged.isPresent();
        if (merged.isEmpty()) {
            return;
        }
        Map<String, byte[]> files = new HashMap<>();
        for (String key : model.keys(merged.get())) {
            files.put(key, model.read(key));
            model.deployment.storage().delete(key);
        }
        boolean returns = model.random.nextBoolean();
        if (!returns) {
            truncateSomeEarlierBlocks();
            // A restored bucket is used by new processes.
            for (String target : List.of("backend-scheduler", "query-frontend")) {
                for (SimulatedProcess process : model.deployment.processes(target)) {
                    model.faults.kill(process.name());
                }
            }
        }
        Instant lost = model.now();
        model.run(model.random.nextInt(12));
        // After its last check, a redaction would have to be repeated: see docs/backup.md.
        if (returns && !model.redactions.hasPassedLastCheckSince(lost)) {
            files.forEach(model.deployment.storage()::write);
        }
        recover();
    }

    /** The bucket has acknowledged the data of a merged block, but has none or only a part. */
    void truncateAMergedBlock() {
        Optional<String> merged = mergedBlock().filter(b -> model.exists(b + "data.parquet"));
        model.hasEffect = merged.isPresent();
        if (merged.isEmpty()) {
            return;
        }
        String key = merged.get() + "data.parquet";
        byte[] data = model.read(key);
        truncated.add(key);
        switch (model.random.nextInt(3)) {
            case 0 -> model.deployment.storage().delete(key);
            case 1 -> model.deployment.storage().write(key, new byte[0]);
            default -> model.deployment.storage().write(key, Arrays.copyOf(data, data.length / 2));
        }
        recover();
    }

    /** Whether a warning is about a file that {@link #truncateAMergedBlock} has damaged. */
    boolean namesTruncatedFile(String warning) {
        return truncated.stream().anyMatch(warning::contains);
    }

    /** A live block that still has all its inputs. One that a redaction has written counts too. */
    private Optional<String> mergedBlock() {
        return model.blocksWith(TENANT, "meta.json").stream()
                .filter(_ -> model.redactions.areOpen())
                .filter(this::hasAllInputs)
                .findFirst()
                .or(this::awaitMerge);
    }

    /** An interrupted copy can also cut off the block lists of open redactions. */
    private void truncateSomeEarlierBlocks() {
        for (String key : model.keys(TENANT + "/")) {
            if (key.endsWith("/earlier-blocks") && model.random.nextBoolean()) {
                byte[] list = model.read(key);
                // At the end of a line, where the rest still looks like a valid list.
                int cut = model.random.nextInt(list.length + 1);
                int kept = new String(list, UTF_8).lastIndexOf('\n', cut) + 1;
                model.deployment.storage().write(key, Arrays.copyOf(list, kept));
                model.coverage.add(Mechanism.TRUNCATED_EARLIER_BLOCKS);
            }
        }
    }

    /** Runs until a block appears whose inputs all still exist. */
    private Optional<String> awaitMerge() {
        for (int push = 0; push < 2; push++) {
            model.senders.send(model.senders.newRequests(TENANT, 2));
            model.flush();
        }
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.flush();
        model.senders.send(model.senders.newRequests(TENANT, 2));
        for (int tick = 0; tick < 12; tick++) {
            List<String> before = model.blocksWith(TENANT, "meta.json");
            model.run(1);
            Optional<String> merged =
                    model.blocksWith(TENANT, "meta.json").stream()
                            .filter(folder -> !before.contains(folder))
                            .filter(this::hasAllInputs)
                            .findFirst();
            if (merged.isPresent()) {
                return merged;
            }
        }
        return Optional.empty();
    }

    private boolean hasAllInputs(String folder) {
        Matcher inputs = REPLACES.matcher(new String(model.read(folder + "meta.json"), UTF_8));
        return inputs.find()
                && Stream.of(inputs.group(1).replace("\"", "").split(",", -1))
                        .allMatch(id -> model.exists(TENANT + "/" + id + "/data.parquet"));
    }

    /** Until the scheduler has repaired the bucket, results may only be right or marked. */
    private void recover() {
        repaired = model.now().plus(REPAIR);
        model.oracle.hinderUntil(repaired);
        model.run(model.random.nextInt(4, 8));
        model.query(TENANT, false).checkSome(2);
    }

    void awaitRepairs() {
        if (model.now().isBefore(repaired)) {
            model.pass(Duration.between(model.now(), repaired));
        }
    }

    /**
     * The volume is away for a while, and the server may restart meanwhile. It must lose none of
     * the spans that it acknowledges, and finish no redaction without the volume.
     */
    void unmount() {
        Volume volume = (Volume) model.deployment.storage();
        model.senders.push();
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.tempo2.storeHeldBlocks();
        if (model.random.nextBoolean()) {
            model.redactions.redactById();
        }
        model.runSomeSteps();
        volume.unmount();
        List<List<ModelSpan>> refused = new ArrayList<>();
        for (int round = model.random.nextInt(1, 5); round > 0; round--) {
            if (model.random.nextInt(4) == 0) {
                model.faults.restart();
            }
            List<ModelSpan> spans = model.senders.newRequests(TENANT, 3);
            if (!model.senders.sendOnce(spans)) {
                refused.add(spans);
            }
            model.run(model.random.nextInt(1, 8));
            model.redactions.follow();
        }
        volume.mount();
        model.oracle.delayDeletionFrom(model.now());
        model.run(3);
        refused.forEach(model.senders::send);
        model.query(TENANT, false).checkSome(2);
    }
}
