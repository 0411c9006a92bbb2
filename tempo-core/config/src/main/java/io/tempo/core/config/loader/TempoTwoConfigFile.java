package io.tempo.core.config.loader;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.YamlNode;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Converts a Tempo 2 configuration file in memory when the server starts. Unlike with {@code config
 * migrate}, no person reviews the result, so a file is refused if the server could be ready and
 * still miss spans.
 *
 * @param root the converted document
 * @param warnings one for each change, and for what the operator has to check
 */
record TempoTwoConfigFile(YamlNode.Mapping root, List<ConfigProblem> warnings) {

    /**
     * Converts a document; empty if it has nothing of Tempo 2.
     *
     * @param flags count as if they were in the file
     * @param reason why the file is not valid as it is, which shows where it is of Tempo 2
     * @throws ConfigException with the lines to add or to change
     */
    static Optional<TempoTwoConfigFile> convert(
            String source,
            YamlNode.Mapping written,
            List<CommandLine.Setting> flags,
            ConfigProblem reason) {
        Optional<ConfigMigration.Converted> converted = ConfigMigration.convert(written);
        if (converted.isEmpty()) {
            return Optional.empty();
        }
        YamlTree before = withFlags(written, flags);
        YamlTree after = withFlags(converted.get().root(), flags);
        List<String> refusals = new ArrayList<>();
        String target = YamlTree.text(before.get("target"));
        if (!target.isEmpty() && !target.equals("all")) {
            refusals.add(
                    "only monolithic mode starts with a file of Tempo 2, and the target is %s. For a single process, set target: all. Otherwise run tempo config migrate FILE, and see docs/deployment-modes.md"
                            .formatted(target));
        }
        if (ConfigMigration.hasRing(before)
                && YamlTree.text(before.get("peers.enabled")).isEmpty()) {
            refusals.add(
                    "this file of Tempo 2 has a ring, which no longer joins instances, so each"
                        + " would miss the others' recent spans. For replicas, add peers: {enabled:"
                        + " true}; for a single instance, peers: {enabled: false}");
        }
        List<String> onLocalhost = ChangedDefaults.receivers(after, true);
        // One endpoint suggests a file for Tempo 2.7 or later, where the others were on localhost
        // too.
        if (!ChangedDefaults.statesAnEndpoint(after)) {
            onLocalhost.forEach(receiver ->
                    refusals.add(receiver + ". A file of Tempo 2 must state the address"));
        }
        Position file = new Position(source, 0, 0);
        if (!refusals.isEmpty()) {
            List<ConfigProblem> problems = new ArrayList<>(at(file, refusals));
            problems.addFirst(reason);
            throw new ConfigException(problems);
        }
        List<String> warnings = new ArrayList<>();
        warnings.add(
                "this configuration of Tempo 2 is converted in memory. To keep the result, run:"
                        + " tempo config migrate FILE");
        warnings.addAll(converted.get().notes());
        warnings.addAll(onLocalhost);
        warnings.addAll(ChangedDefaults.others(after));
        warnings.add(
                "Tempo 2's compactor must have stopped, also that within a monolithic Tempo 2: this"
                        + " server does not notice it, and both would compact and delete the same"
                        + " blocks");
        return Optional.of(new TempoTwoConfigFile(converted.get().root(), at(file, warnings)));
    }

    private static YamlTree withFlags(YamlNode.Mapping root, List<CommandLine.Setting> flags) {
        YamlTree tree = YamlTree.of(root);
        flags.forEach(flag -> tree.put(flag.path(), YamlTree.plain(flag.value())));
        return tree;
    }

    private static List<ConfigProblem> at(Position file, List<String> messages) {
        return messages.stream().map(message -> new ConfigProblem(file, "", message)).toList();
    }
}
