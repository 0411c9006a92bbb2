package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.simulation.Storage;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** Other programs' objects in the store. None may be deleted, and none may keep a block. */
final class ForeignObjects {

    private static final String TENANT = Model.TENANTS.getFirst();

    private final Model model;
    private final Set<String> keys = new TreeSet<>();

    ForeignObjects(Model model) {
        this.model = model;
    }

    /** Writes objects at several depths, many of them with the name of a block or of its files. */
    void store() {
        model.flush();
        UUID id = new UUID(model.random.nextLong(), model.random.nextLong());
        List<String> added =
                new ArrayList<>(
                        List.of(
                                "README",
                                "website/index.json.gz",
                                "loki/" + id + "/8a1b2c3d/18f0:18f1:abcd",
                                "mimir/" + id + "/01HZX3K5J8/meta.json",
                                "mimir/" + id + "/01HZX3K5J8/index",
                                "staging/" + id + "/" + id + "/data.parquet",
                                "exports/" + id + "/data.parquet",
                                "exports/" + id + "/_SUCCESS",
                                TENANT + "/notes.txt",
                                TENANT + "/" + id + "/chunks/000001",
                                "@index/" + TENANT + "/backup/search.idx",
                                "@index/" + TENANT + "/search.idx",
                                "@deleted/" + TENANT + "/notes.txt",
                                "@peers/blocks/notes.txt"));
        for (String block : model.blocksWith(TENANT, "meta.copy.json")) {
            // A block-builder may still delete such a block, and leave an unfinished one.
            if (!model.exists(block + "nocompact.flg")) {
                added.add(block + model.pick(List.of("notes.txt", "backup/meta.json")));
            }
        }
        added.forEach(key -> model.deployment.storage().write(key, key.getBytes(UTF_8)));
        keys.addAll(added);
    }

    boolean contains(String key) {
        return keys.contains(key);
    }

    void checkKept() {
        Storage storage = model.deployment.storage();
        Set<String> stored = Set.copyOf(storage.keys(""));
        for (String key : keys) {
            if (!stored.contains(key) || !new String(storage.read(key), UTF_8).equals(key)) {
                throw new AssertionError("deleted or overwritten: the foreign object " + key);
            }
        }
    }
}
