package io.tempo.hosts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import java.io.IOException;

/** A configuration file of the project, with further keys. */
final class ConfigFile {

    /** Without quotes, a variable may expand to a boolean. */
    private static final YAMLMapper YAML =
            YAMLMapper.builder().enable(YAMLGenerator.Feature.MINIMIZE_QUOTES).build();

    private ConfigFile() {}

    /**
     * Returns the YAML of a file in {@code config/}.
     *
     * @param changes YAML whose keys are added, or replace those of the file
     */
    static String of(String name, String... changes) throws IOException {
        JsonNode all = YAML.readTree(TempoImage.checkout("config/" + name).toFile());
        for (String change : changes) {
            all = YAML.readerForUpdating(all).readValue(change);
        }
        return YAML.writeValueAsString(all);
    }
}
