package io.tempo.core.config.loader;

import io.tempo.core.config.Config;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Decoder;
import io.tempo.core.config.schema.Environment;
import io.tempo.core.config.schema.ExpandedText;
import io.tempo.core.config.schema.ExpandedValues;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.RetiredKeys;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.Section;
import io.tempo.core.config.schema.YamlDocument;
import io.tempo.core.config.schema.YamlNode;
import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Assembles the configuration of a process: defaults, then the YAML file, then flags. Whatever is
 * wrong is reported at once, each with its place. A file of Tempo 2 is converted first.
 */
public final class ConfigLoader {

    private final List<ConfigProblem> problems = new ArrayList<>();
    private final List<ConfigProblem> warnings = new ArrayList<>();
    private final Map<String, Position> positions = new HashMap<>();
    private final Section values = Section.defaults(Schema.ROOT);

    /** Where limits in the flat form begin; null if there are none. */
    private Position flatLimits;

    /** Whether the file is one of Tempo 2. */
    private boolean isConverted;

    /**
     * Whether the file opens a receiver beyond localhost. A flag that does so opens nothing else: it
     * is how containers on a laptop send their spans.
     */
    private boolean fileOpensReceiver;

    /** Whether the process runs in the container image, whose own localhost no client reaches. */
    private final boolean inImage;

    private final QueryValidator queries;

    private ConfigLoader(Map<String, String> environment, QueryValidator queries) {
        this.queries = queries;
        inImage = "true".equals(environment.get("TEMPO_IN_IMAGE"));
    }

    /**
     * Reads a command line and what it names.
     *
     * @param arguments of the process, flags only
     * @throws ConfigException whose message is ready to be printed and whose {@link
     *     ConfigException#exitCode} to end with
     */
    public static LoadedConfig load(List<String> arguments, Map<String, String> environment, QueryValidator queries) {
        CommandLine line = CommandLine.parse(arguments);
        return switch (line.mode()) {
            case HELP, VERSION, HEALTH -> new ConfigLoader(environment, queries).finish(line, false, false);
            case RUN, VERIFY ->
                    line.file().isEmpty()
                            ? new ConfigLoader(environment, queries).withFlags(line).finish(line, false, true)
                            : loadFile(line, environment, queries);
        };
    }

    /** A file that is valid as it is never gets converted, which would move its data folder. */
    private static LoadedConfig loadFile(CommandLine line, Map<String, String> environment, QueryValidator queries) {
        String text = readFile(line.file());
        YamlNode.Mapping root =
                parse(
                        line.file(),
                        line.expandEnvironment()
                                ? Environment.expand(line.file(), text, environment)
                                : ExpandedText.of(text));
        ConfigLoader loader = new ConfigLoader(environment, queries);
        try {
            loader.document(root).withFlags(line);
            loader.warnOfReceivers(root, line);
        } catch (ConfigException invalid) {
            if (loader.problems.isEmpty()) {
                throw invalid; // a flag is wrong
            }
            ConfigProblem sign = asSignOfTempoTwo(loader.problems.getFirst());
            TempoTwoConfigFile old;
            try {
                old = TempoTwoConfigFile.convert(line.file(), root, line.settings(), sign).orElseThrow(() -> invalid);
            } catch (ConfigException refused) {
                // Tempo 3 still writes vParquet3, so that alone is no sign of Tempo 2.
                boolean hasOtherSign =
                        loader.problems.size() > 1
                                || !YamlTree.text(YamlTree.of(root).get(sign.path())).equals("vParquet3");
                throw hasOtherSign ? refused : invalid;
            }
            loader = new ConfigLoader(environment, queries);
            loader.isConverted = true;
            loader.warnings.addAll(old.warnings());
            loader.document(ExpandedValues.decide(old.root(), Schema.ROOT)).withFlags(line);
        }
        return loader.finish(line, true, true);
    }

    /** Rewords the problem that reveals a Tempo 2 file. The conversion fixes it, so the user need not. */
    private static ConfigProblem asSignOfTempoTwo(ConfigProblem problem) {
        return new ConfigProblem(
                problem.position(),
                problem.path(),
                "is not valid in Tempo 3, so the file is converted from Tempo 2. The conversion needs"
                        + " only the following changes");
    }

    /** A file for Tempo 2.6 may be valid as it is, but its receivers listened on all interfaces by default. */
    private void warnOfReceivers(YamlNode.Mapping root, CommandLine line) {
        YamlTree tree = YamlTree.of(root);
        line.settings().forEach(flag -> tree.put(flag.path(), YamlTree.plain(flag.value())));
        for (String warning : ChangedDefaults.receivers(tree, false)) {
            warnings.add(new ConfigProblem(new Position(line.file(), 0, 0), "", warning));
        }
    }

    private ConfigLoader withFlags(CommandLine line) {
        ConditionalDefaults.fillReceivers(values);
        flags(line.settings());
        warnings.addAll(line.warnings());
        refuseLegacyLimits();
        return this;
    }

    /**
     * Reads a document as if it were the file of a process without other flags. What only keeps a
     * target from starting is a warning.
     *
     * @param source its name in messages
     * @throws ConfigException saying what is wrong with it
     */
    public static LoadedConfig loadYaml(String source, String yaml, QueryValidator queries) {
        ConfigLoader loader = new ConfigLoader(Map.of(), queries);
        loader.document(parse(source, ExpandedText.of(yaml)));
        loader.refuseLegacyLimits();
        return loader.finish(CommandLine.parse(List.of("-config.verify")), true, false);
    }

    /** The configuration of a process that was started without a file or flags. */
    public static Config defaults() {
        return load(List.of(), System.getenv(), QueryValidator.REFUSE_ALL).config();
    }

    /**
     * The configuration in a YAML document without queries; see {@link #loadYaml}.
     *
     * @throws ConfigException if the document is invalid
     */
    public static Config fromYaml(String yaml) {
        return loadYaml("config", yaml, QueryValidator.REFUSE_ALL).config();
    }

    /** The flags, for {@code tempo help flags}. */
    public static String usage() {
        return FlagHelp.text();
    }

    /**
     * The text of a file in UTF-8.
     *
     * @throws ConfigException if it cannot be read
     */
    public static String readFile(String file) {
        Position position = new Position(file, 0, 0);
        try {
            Path path = Path.of(file);
            if (Files.size(path) > 4L * YamlDocument.MAX_CHARACTERS) {
                throw ConfigException.of(position, "", "the file is too large");
            }
            return Files.readString(path);
        } catch (NoSuchFileException e) {
            throw ConfigException.of(position, "", "there is no such file");
        } catch (CharacterCodingException e) {
            throw ConfigException.of(position, "", "the file is not UTF-8 text");
        } catch (InvalidPathException e) {
            throw ConfigException.of(position, "", ConfigChecks.noPath(file));
        } catch (IOException e) {
            throw ConfigException.of(position, "", "cannot be read: " + FileFailure.describe(e));
        }
    }

    private static YamlNode.Mapping parse(String source, ExpandedText text) {
        return ExpandedValues.decide(YamlDocument.parse(source, text), Schema.ROOT);
    }

    private ConfigLoader document(YamlNode.Mapping root) {
        Decoder decoder = new Decoder();
        decoder.decode(scoped(root), values, "");
        problems.addAll(decoder.problems());
        warnings.addAll(decoder.warnings());
        positions.putAll(decoder.positions());
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        fileOpensReceiver = ConditionalDefaults.opensReceiver(values);
        return this;
    }

    /** The document with limits in the flat form, if it has such, made into the scoped form. */
    private YamlNode.Mapping scoped(YamlNode.Mapping root) {
        if (!(root.get("overrides") instanceof YamlNode.Mapping overrides)
                || !LegacyLimits.isFlat(overrides)) {
            return root;
        }
        List<YamlNode.Entry> frame = new ArrayList<>();
        List<YamlNode.Entry> flat = new ArrayList<>();
        SchemaNode.Block schema = (SchemaNode.Block) Schema.ROOT.children().get("overrides");
        for (YamlNode.Entry entry : overrides.entries()) {
            (schema.children().containsKey(entry.key()) ? frame : flat).add(entry);
        }
        Position at = flat.getFirst().position();
        if (overrides.get("defaults") != null) {
            problems.add(
                    new ConfigProblem(
                            at, "overrides", "limits are set both in defaults and next to it"));
            return root;
        }
        warnings.add(
                new ConfigProblem(
                        at, "overrides", "is in the flat form of older releases: use defaults"));
        flatLimits = at;
        YamlNode.Mapping limits =
                LegacyLimits.toScoped(new YamlNode.Mapping(at, List.copyOf(flat)));
        frame.add(new YamlNode.Entry(at, "defaults", limits));
        List<YamlNode.Entry> entries = new ArrayList<>();
        for (YamlNode.Entry entry : root.entries()) {
            entries.add(
                    entry.key().equals("overrides")
                            ? new YamlNode.Entry(
                                    entry.position(),
                                    entry.key(),
                                    new YamlNode.Mapping(overrides.position(), List.copyOf(frame)))
                            : entry);
        }
        return new YamlNode.Mapping(root.position(), List.copyOf(entries));
    }

    /** The flat form must be asked for. */
    private void refuseLegacyLimits() {
        if (flatLimits != null && !(Boolean) values.at("overrides.enable_legacy_overrides")) {
            problems.add(
                    new ConfigProblem(
                            flatLimits,
                            "overrides",
                            "limits in the flat form of older releases need"
                                    + " enable_legacy_overrides: true; or put them in defaults. "
                                    + RetiredKeys.MIGRATE));
            throw new ConfigException(problems);
        }
    }

    private void flags(List<CommandLine.Setting> settings) {
        for (CommandLine.Setting setting : settings) {
            YamlNode value = flagValue(setting);
            Position position = Position.flag(setting.flag());
            Decoder decoder = new Decoder();
            Section owner = owner(setting.path());
            decoder.leaf(
                    new YamlNode.Entry(position, setting.leaf().name(), value),
                    setting.leaf(),
                    owner,
                    setting.path());
            for (ConfigProblem problem : decoder.problems()) {
                throw ConfigException.commandLine(setting.flag(), problem.message());
            }
            warnings.addAll(decoder.warnings());
            positions.putAll(decoder.positions());
        }
    }

    private static YamlNode flagValue(CommandLine.Setting setting) {
        Position position = Position.flag(setting.flag());
        String text = setting.value();
        return switch (setting.leaf().type()) {
            case STRING, SECRET, CSV, HOSTS, URLS, PROMDURATION, BYTESIZE, SIZE, TIME ->
                    new YamlNode.Scalar(position, text, false);
            case INT, UINT, FLOAT, DURATION -> {
                if (text.isEmpty()) {
                    throw ConfigException.commandLine(
                            setting.flag(),
                            "expected " + setting.leaf().type().expected() + ", found nothing");
                }
                yield new YamlNode.Scalar(position, text, true);
            }
            case BOOL ->
                    new YamlNode.Scalar(
                            position,
                            Boolean.toString(CommandLine.bool(setting.flag(), text)),
                            true);
            // A list as people type it, a,b or *, is no YAML.
            case STRINGS ->
                    text.isBlank() || text.strip().startsWith("[")
                            ? YamlDocument.parseAny("flag " + setting.flag(), text)
                            : new YamlNode.Sequence(
                                    position,
                                    Stream.of(text.split(","))
                                            .<YamlNode>map(
                                                    item -> new YamlNode.Scalar(position, item.strip(), false))
                                            .toList());
            case SCALAR,
                    REGEXES,
                    INTS,
                    FLOATS,
                    STRMAP,
                    SECRETMAP,
                    BOOLMAP,
                    INTSMAP,
                    ANY,
                    NAMED ->
                    YamlDocument.parseAny("flag " + setting.flag(), text);
        };
    }

    /** The section that holds a path's last key; optional blocks on the way come to be. */
    private Section owner(String path) {
        Section section = values;
        String[] keys = path.split("\\.");
        for (int i = 0; i < keys.length - 1; i++) {
            Section inner = section.section(keys[i]);
            if (inner == null) {
                inner =
                        Section.defaults(
                                (SchemaNode.Block) section.schema().children().get(keys[i]));
                section.write(keys[i], inner);
            }
            section = inner;
        }
        return section;
    }

    /**
     * @param file whether a file was read
     * @param starts whether the target has to be able to start with it
     */
    private LoadedConfig finish(CommandLine line, boolean file, boolean starts) {
        Section defaults = Section.defaults(Schema.ROOT);
        if ((Boolean) values.at("auth_enabled")) {
            values.setAt("multitenancy_enabled", true);
        }
        ConditionalDefaults.apply(values, defaults, file, inImage || (fileOpensReceiver && ConditionalDefaults.opensReceiver(values)));
        ConfigChecks checks = new ConfigChecks(values, positions, isConverted, queries);
        checks.run();
        List<ConfigProblem> unsupported = new ArrayList<>();
        UnsupportedKeys.find(values, defaults, "", positions, unsupported);
        List<ConfigProblem> blockers = new ArrayList<>(checks.blockers());
        unsupported.stream().filter(ConfigLoader::protects).forEach(blockers::add);
        unsupported.removeIf(ConfigLoader::protects);
        problems.addAll(checks.errors());
        (starts ? problems : warnings).addAll(blockers);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        warnings.addAll(checks.warnings());
        warnings.addAll(unsupported);
        return new LoadedConfig(
                line.mode(),
                Config.of(values),
                List.copyOf(warnings),
                !file,
                line.expandEnvironment(),
                line.healthUrl(),
                new EffectiveConfig(values, defaults),
                Map.copyOf(positions),
                isConverted,
                queries);
    }

    /** Whether to go on without the key's effect would leave open what somebody meant to close. */
    private static boolean protects(ConfigProblem unsupported) {
        String path = unsupported.path();
        // Neither protects a receiver in Tempo, whose Helm example has the first.
        if (path.endsWith(".tls.ca_file") || path.endsWith(".tls.reload_interval")) {
            return false;
        }
        if (path.equals("internal_server.tls_curve_preferences")) {
            return true;
        }
        return (path.startsWith("server.") || path.startsWith("distributor.receivers."))
                && (path.contains("tls") || path.endsWith(".auth"));
    }
}
