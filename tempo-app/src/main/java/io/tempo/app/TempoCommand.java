package io.tempo.app;

import io.tempo.app.blocks.BlocksCommand;
import io.tempo.app.config.ConfigCommand;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.export.AnalyseCommand;
import io.tempo.app.export.ExportCommand;
import io.tempo.app.export.ImportCommand;
import io.tempo.app.loadgen.LoadGenCommand;
import io.tempo.app.process.TempoProcess;
import io.tempo.app.query.PinCommand;
import io.tempo.app.query.QueryCommand;
import io.tempo.app.query.StatusCommand;
import io.tempo.app.redact.RedactCommand;
import io.tempo.app.token.TokenCommand;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.server.BuildInfo;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * {@code tempo}: runs the target that {@code -target} names. Flags are written as Tempo's are,
 * {@code -name value}, {@code -name=value} or {@code --name=value}; those that set keys of the
 * configuration are listed by {@code tempo help flags}.
 */
final class TempoCommand implements Callable<Integer> {

    /** The commands that may follow {@code tempo} in place of flags. */
    static final List<Class<?>> COMMANDS =
            List.of(
                    QueryCommand.class,
                    StatusCommand.class,
                    BlocksCommand.class,
                    PinCommand.class,
                    RedactCommand.class,
                    ExportCommand.class,
                    ImportCommand.class,
                    AnalyseCommand.class,
                    TokenCommand.class,
                    ConfigCommand.class,
                    LoadGenCommand.class);

    // Without annotations, for which the JVM would generate classes at each start of a server.
    private final OptionSpec targetOption =
            OptionSpec.builder("-target", "--target")
                    .type(String.class)
                    .paramLabel("<target>")
                    .description("the component to run (default: all)")
                    .build();
    private final CommandSpec spec =
            CommandSpec.wrapWithoutInspection(this).name("tempo").addOption(targetOption);

    static CommandLine with(List<Class<?>> commands) {
        CommandLine tempo = new CommandLine(new TempoCommand().spec);
        tempo.setUnmatchedArgumentsAllowed(true);
        commands.forEach(tempo::addSubcommand);
        return tempo;
    }

    @Override
    public Integer call() {
        List<String> arguments = new ArrayList<>(spec.commandLine().getUnmatchedArguments());
        boolean demo = !arguments.isEmpty() && arguments.getFirst().equals(Demo.COMMAND);
        if (demo) {
            arguments.removeFirst();
        } else if (!arguments.isEmpty() && !arguments.getFirst().startsWith("-")) {
            return Help.answer(spec.commandLine(), arguments);
        }
        String target = targetOption.getValue();
        if (target != null) {
            arguments.add("-target=" + target);
        }
        LoadedConfig loaded;
        try {
            loaded = ServerConfigLoader.load(arguments);
        } catch (ConfigException e) {
            System.err.println(e.getMessage());
            return e.exitCode();
        }
        return switch (loaded.mode()) {
            case HELP -> {
                spec.commandLine().getOut().println(demo ? Help.DEMO : Help.overview());
                yield 0;
            }
            case VERSION -> {
                System.out.print(BuildInfo.current().details());
                yield 0;
            }
            case HEALTH -> HealthProbe.run(loaded.healthUrl());
            case VERIFY -> verify(loaded);
            case RUN -> {
                Logging.configure(loaded.config().server());
                warn(loaded.warnings());
                yield demo
                        ? Demo.run(loaded, arguments)
                        : Server.run(loaded, Server.Companion.NONE);
            }
        };
    }

    private static void warn(List<ConfigProblem> warnings) {
        for (ConfigProblem warning : warnings) {
            System.err.println("warning: " + warning);
        }
    }

    private static int verify(LoadedConfig loaded) {
        warn(loaded.warnings());
        try {
            warn(TempoProcess.check(loaded));
            TempoProcess.dataLocation(loaded).ifPresent(System.out::println);
            Server.printChangedDefaults(loaded, System.out::println);
            return 0;
        } catch (ConfigException e) {
            System.err.println(e.getMessage());
            return e.exitCode();
        }
    }
}
