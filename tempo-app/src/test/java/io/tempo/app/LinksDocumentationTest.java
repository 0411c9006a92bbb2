package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the relative links and anchors of all Markdown files, and the pages that messages,
 * comments, alerts, scripts and the chart name.
 */
class LinksDocumentationTest {

    /** Other top-level folders, such as a server's data, are not part of the project. */
    private static final Pattern PROJECT =
            Pattern.compile(
                    "[A-Z]+\\.md|build|\\.ci|\\.github|benchmarks|config|docker|docs|lint|monitoring|tests|tempo(-(?!data).*)?");

    private static final Set<String> SKIPPED =
            Set.of("target", "node_modules", "LinksDocumentationTest.java");
    private static final Pattern TEXT_FILE =
            Pattern.compile(
                    "[^.]+|.*\\.(md|java|proto|tsx?|html|ya?ml|tpl|txt|json|conf|properties|sh|xml)");

    private static final Pattern FENCED_CODE = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern INLINE_CODE = Pattern.compile("`[^`\n]*`");
    private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+)$");
    private static final Pattern RELATIVE_LINK =
            Pattern.compile("(?m)(?:]\\(|^\\[[^]\n]+]: +)(?![a-z]+:)([^)\\s]+)");
    private static final Pattern LITERAL_CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");
    private static final Pattern NAMED_PAGE =
            Pattern.compile(
                    "(?<![\\w/])((?:docs/[\\w/-]+|README|CHANGELOG|CONTRIBUTING|RELEASING|SECURITY)\\.md(?:#[\\w-]+)?)");

    private record Link(Path source, Path base, String target) {}

    private final Map<Path, Set<String>> anchorsByPage = new HashMap<>();

    @Test
    void allLinksOfTheProjectResolve() throws IOException {
        List<Link> links = links(Path.of(".."));

        assertThat(links)
                .extracting(link -> link.source().getFileName().toString())
                .contains("README.md", "AuthModule.java", "alerts.yaml", "values.yaml");
        assertThat(broken(links)).isEmpty();
    }

    @Test
    void missingFilesAndAnchorsAreFound(@TempDir Path root) throws IOException {
        Path docs = Files.createDirectory(root.resolve("docs"));
        Files.writeString(
                docs.resolve("a.md"),
                """
                # The `max_bytes` of 0.11
                ## Twice
                ## Twice
                ```
                # Comment [code](fenced.md)
                ```
                [a](#the-max_bytes-of-011) [b](a.md#twice-1) [c](https://example.com) `[d](code.md)`
                [![e](gone.png)](#twice-2) [`f`](#comment)

                [g]: reference.md
                """);
        Files.writeString(docs.resolve("A.java"), "\"docs/a.md#twice, docs/\"\n + \"a.md#once\"");
        Files.writeString(docs.resolve("a.yaml"), "# docs/b.md, https://example.com/docs/c.md");

        assertThat(broken(links(root)))
                .extracting(Link::target)
                .containsExactlyInAnyOrder(
                        "gone.png",
                        "#twice-2",
                        "#comment",
                        "reference.md",
                        "docs/a.md#once",
                        "docs/b.md");
    }

    private static List<Link> links(Path root) throws IOException {
        List<Link> links = new ArrayList<>();
        for (Path child : children(root)) {
            if (PROJECT.matcher(child.getFileName().toString()).matches()) {
                collect(root, child, links);
            }
        }
        return links;
    }

    private static void collect(Path root, Path path, List<Link> links) throws IOException {
        String name = path.getFileName().toString();
        if (SKIPPED.contains(name)) {
            return;
        }
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path child : children(path)) {
                collect(root, child, links);
            }
        } else if (Files.isRegularFile(path) && TEXT_FILE.matcher(name).matches()) {
            // Unlike readString, this tolerates a binary file without an extension.
            String text = new String(Files.readAllBytes(path), UTF_8);
            if (name.endsWith(".md")) {
                RELATIVE_LINK
                        .matcher(without(INLINE_CODE, without(FENCED_CODE, text)))
                        .results()
                        .forEach(
                                link -> links.add(new Link(path, path.getParent(), link.group(1))));
            }
            if (text.contains(".md")) {
                NAMED_PAGE
                        .matcher(without(LITERAL_CONCATENATION, text))
                        .results()
                        .forEach(page -> links.add(new Link(path, root, page.group(1))));
            }
        }
    }

    private List<Link> broken(List<Link> links) throws IOException {
        List<Link> broken = new ArrayList<>();
        for (Link link : links) {
            String[] parts = link.target().split("#", 2);
            Path file = parts[0].isEmpty() ? link.source() : link.base().resolve(parts[0]);
            if (!Files.exists(file)
                    || (parts.length == 2 && !anchors(file.normalize()).contains(parts[1]))) {
                broken.add(link);
            }
        }
        return broken;
    }

    /** Derives anchors from headings as GitHub does, which numbers repeated headings. */
    private Set<String> anchors(Path page) throws IOException {
        if (!anchorsByPage.containsKey(page)) {
            Set<String> anchors = new HashSet<>();
            Matcher headings = HEADING.matcher(without(FENCED_CODE, Files.readString(page)));
            while (headings.find()) {
                String slug =
                        headings.group(1)
                                .strip()
                                .toLowerCase(Locale.ROOT)
                                .replaceAll("]\\([^)]*\\)|[^\\p{L}\\p{N}_ -]", "")
                                .replace(' ', '-');
                String anchor = slug;
                for (int repeat = 1; !anchors.add(anchor); repeat++) {
                    anchor = slug + "-" + repeat;
                }
            }
            anchorsByPage.put(page, anchors);
        }
        return anchorsByPage.get(page);
    }

    private static String without(Pattern pattern, String text) {
        return pattern.matcher(text).replaceAll("");
    }

    private static List<Path> children(Path folder) throws IOException {
        try (Stream<Path> children = Files.list(folder)) {
            return children.toList();
        }
    }
}
