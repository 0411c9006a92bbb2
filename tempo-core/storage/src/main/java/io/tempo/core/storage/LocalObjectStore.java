package io.tempo.core.storage;

import io.tempo.core.files.FileFailure;
import io.tempo.core.parquet.RangeReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Objects as files below one directory, a key being the path.
 *
 * <p>An object is written to a file in {@code .tmp/<process>/}, forced to the disk, and renamed to
 * its place, whose directory is forced in turn: after a crash an object is there whole or not at
 * all. A file given to {@link #put(String, Path)} is linked instead of copied where the file system
 * can. What dead processes left in {@code .tmp} is removed at start.
 */
public final class LocalObjectStore implements ObjectStore {

    private static final Logger LOG = LoggerFactory.getLogger(LocalObjectStore.class);

    /** Begins the names of files and folders that are no objects. */
    private static final String SCRATCH = ".tmp";

    /** Folders of file systems, desktops and NAS devices, which often only root may open. */
    private static final Pattern FOREIGN = Pattern.compile("lost\\+found|@eaDir|[.#$].*|.* .*");

    /** In a tenant's folder, only the folders of blocks are ours, which are named by a UUID. */
    private static final Pattern BESIDE_BLOCKS =
            Pattern.compile("(?!@|overrides/)[^/]+/(?!" + ObjectStore.UUID_REGEX + "(/|$)).+");

    private static final Pattern TENANT_OR_BLOCK = Pattern.compile("[^/]+(/" + ObjectStore.UUID_REGEX + ")?");

    private final Set<Path> reportedLinks = ConcurrentHashMap.newKeySet();
    private final Path root;
    private final Guard guard;
    private final ScratchDirectory scratch;
    private final OpenFiles openFiles = new OpenFiles();
    private final AtomicLong nextTemporary = new AtomicLong();

    /** Keeps a store from using a directory that has taken the place of its own. */
    public interface Guard {

        /** Accepts any directory; a deleted one is created again. */
        Guard NONE = () -> {};

        /** Throws an exception that says why, if the directory is not the store's. */
        void check() throws IOException;
    }

    /**
     * Opens a store, and creates its directory where it is missing.
     *
     * @throws IOException naming the directory, if it cannot be written to
     */
    public LocalObjectStore(Path root) throws IOException {
        this(root, Guard.NONE);
    }

    /** Likewise, but all calls fail for as long as a guard objects, also from the start. */
    public LocalObjectStore(Path root, Guard guard) throws IOException {
        this.root = root.toAbsolutePath().normalize();
        this.guard = guard;
        this.scratch = new ScratchDirectory(this.root.resolve(SCRATCH));
        try {
            guard.check();
        } catch (StoreUnmountedException away) {
            return;
        }
        DurableFiles.createDirectories(this.root);
        scratch.removeAbandoned();
    }

    @Override
    public String location() {
        return root.toString();
    }

    @Override
    public void put(String key, byte[] content) throws IOException {
        try (ObjectOutput output = create(key)) {
            output.write(content, 0, content.length);
            output.commit();
        }
    }

    @Override
    public void put(String key, Path file) throws IOException {
        Path target = path(key);
        Path temporary = temporary();
        try {
            DurableFiles.linkOrCopy(file, temporary);
            moveIntoPlace(temporary, target);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    @Override
    public ObjectOutput create(String key) throws IOException {
        return new Output(path(key), temporary());
    }

    @Override
    public byte[] get(String key) throws IOException {
        Path path = path(key);
        try {
            return Files.readAllBytes(path);
        } catch (IOException e) {
            throw failure(key, path, e);
        } catch (OutOfMemoryError e) {
            throw new IOException("object is too large to be read at once: " + key, e);
        }
    }

    @Override
    public RangeReader open(String key) throws IOException {
        return open(key, stat(key).size());
    }

    @Override
    public RangeReader open(String key, long size) {
        return new LocalRangeReader(openFiles, root.resolve(ObjectKeys.check(key)), key, size);
    }

    @Override
    public List<ObjectInfo> list(String prefix) throws IOException {
        List<ObjectInfo> found = new ArrayList<>();
        forEach(prefix, found::add);
        found.sort(Comparator.comparing(ObjectInfo::key));
        return found;
    }

    @Override
    public void forEach(String prefix, Consumer<ObjectInfo> action) throws IOException {
        ObjectKeys.checkPrefix(prefix);
        Path from = prefix.isEmpty() ? root : root.resolve(prefix);
        guard.check();
        if (Files.isDirectory(from)) {
            Files.walkFileTree(from, new Collector(from, action));
        }
        guard.check(); // a volume that has gone meanwhile would look like deleted objects
    }

    @Override
    public List<String> listFolders(String prefix) throws IOException {
        ObjectKeys.checkPrefix(prefix);
        Path from = prefix.isEmpty() ? root : root.resolve(prefix);
        Set<String> folders = new TreeSet<>();
        guard.check();
        try (DirectoryStream<Path> children = Files.newDirectoryStream(from)) {
            for (Path child : children) {
                if (!isScratch(child) && holdsObject(child)) {
                    folders.add(child.getFileName().toString());
                }
            }
        } catch (NoSuchFileException e) {
            folders.clear();
        }
        guard.check();
        return List.copyOf(folders);
    }

    @Override
    public ObjectInfo stat(String key) throws IOException {
        Path path = path(key);
        try {
            BasicFileAttributes a = Files.readAttributes(path, BasicFileAttributes.class);
            if (!a.isRegularFile()) {
                throw new NoSuchObjectException(key);
            }
            return new ObjectInfo(key, a.size(), a.lastModifiedTime().toInstant());
        } catch (FileSystemException e) {
            throw failure(key, path, e);
        }
    }

    @Override
    public VersionedObject getVersioned(String key) throws IOException {
        byte[] content = get(key);
        return new VersionedObject(content, version(content));
    }

    @Override
    public String putIfAbsent(String key, byte[] content) throws IOException {
        // A hard link needs no lock, which a stopped process would keep from all others.
        Path target = path(key);
        Path written = temporary();
        try {
            Files.write(written, content);
            DurableFiles.force(written);
            link(target, written);
        } catch (FileSystemException | UnsupportedOperationException e) {
            if (Files.isRegularFile(target)) {
                throw new PreconditionFailedException(key);
            }
            return putIf(null, key, content); // The file system has no hard links.
        } finally {
            Files.deleteIfExists(written);
        }
        DurableFiles.forceDirectory(target.getParent());
        return version(content);
    }

    private void link(Path target, Path existing) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                guard.check();
                DurableFiles.createDirectories(target.getParent());
                Files.createLink(target, existing);
                return;
            } catch (NoSuchFileException pruned) {
                if (attempt == 10) {
                    throw pruned;
                }
            }
        }
    }

    @Override
    public String putIfUnchanged(String key, byte[] content, String version) throws IOException {
        return putIf(version, key, content);
    }

    /**
     * @param expected version of the object that is replaced; null for none
     */
    private String putIf(String expected, String key, byte[] content) throws IOException {
        ObjectKeys.check(key);
        try (ProcessLocks.Held _ = FileLocks.lock(lockFile("write"))) {
            String found;
            try {
                found = getVersioned(key).version();
            } catch (NoSuchObjectException none) {
                found = null;
            }
            if (!Objects.equals(found, expected)) {
                throw new PreconditionFailedException(key);
            }
            put(key, content);
        }
        return version(content);
    }

    private static String version(byte[] content) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(content);
            return HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    @Override
    public Optional<ProcessLocks> locks() {
        return Optional.of(
                name -> FileLocks.tryLock(lockFile(ObjectKeys.check(name).replace('/', '%'))));
    }

    /** A file and no folder, which Tempo would take for a tenant's. */
    private Path lockFile(String name) throws IOException {
        guard.check();
        DurableFiles.createDirectories(root); // somebody may have deleted it
        return root.toRealPath().resolve(SCRATCH + '.' + name + ".lock");
    }

    @Override
    public void delete(String key) throws IOException {
        Path path = path(key);
        try {
            if (Files.isRegularFile(path)) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            throw new IOException("cannot delete " + FileFailure.describe(e), e);
        }
        guard.check(); // the file may only have seemed to be gone
        removeEmptyParents(path);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Path source = path(from);
        Path target = path(to);
        if (!Files.isRegularFile(source)) {
            throw new NoSuchObjectException(from);
        }
        try {
            touch(source);
            moveIntoPlace(source, target);
        } catch (NoSuchFileException e) {
            throw new NoSuchObjectException(from, e);
        }
        if (!source.getParent().equals(target.getParent())) {
            removeEmptyParents(source);
        }
    }

    /** Gives a file the time of now; replaces it by a copy if it belongs to another user. */
    private void touch(Path file) throws IOException {
        try {
            Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
        } catch (NoSuchFileException e) {
            throw e;
        } catch (FileSystemException notOurs) {
            Path copy = temporary();
            try {
                Files.copy(file, copy);
                DurableFiles.force(copy);
                moveIntoPlace(copy, file);
            } finally {
                Files.deleteIfExists(copy);
            }
        }
    }

    @Override
    public void close() {
        openFiles.close();
        scratch.close();
    }

    private Path path(String key) throws IOException {
        guard.check();
        return root.resolve(ObjectKeys.check(key));
    }

    private Path temporary() throws IOException {
        guard.check();
        return scratch.path().resolve(Long.toString(nextTemporary.incrementAndGet()));
    }

    /** Renames, durably; makes the directory again where another thread has just pruned it. */
    private void moveIntoPlace(Path source, Path target) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                guard.check();
                DurableFiles.createDirectories(target.getParent());
                DurableFiles.replace(source, target, () -> openFiles.close(target));
                DurableFiles.forceDirectory(target.getParent());
                return;
            } catch (NoSuchFileException e) {
                if (attempt == 10 || !Files.exists(source)) {
                    throw e;
                }
            }
        }
    }

    private void removeEmptyParents(Path path) {
        for (Path dir = path.getParent(); !dir.equals(root) && !Files.isSymbolicLink(dir); dir = dir.getParent()) {
            try {
                Files.deleteIfExists(dir);
            } catch (IOException notEmpty) {
                return;
            }
        }
    }

    private boolean isScratch(Path path) {
        return path.getFileName().toString().startsWith(SCRATCH);
    }

    private static boolean isForeign(Path path) {
        return FOREIGN.matcher(path.getFileName().toString()).matches();
    }

    /**
     * Whether there may be a file below a directory; empty directories are no objects. Listing an
     * unreadable one fails later, and does not hide the others.
     */
    private static boolean holdsObject(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return false;
        }
        try (DirectoryStream<Path> children = Files.newDirectoryStream(directory)) {
            for (Path child : children) {
                if (Files.isRegularFile(child) || holdsObject(child)) {
                    return true;
                }
            }
        } catch (NoSuchFileException vanished) {
            return false;
        } catch (AccessDeniedException unreadable) {
            return !isForeign(directory);
        }
        return false;
    }

    private IOException failure(String key, Path path, IOException e) throws IOException {
        guard.check();
        if (e instanceof AccessDeniedException) {
            return new ForbiddenObjectException("no permission to read " + path, e);
        }
        if (e instanceof NoSuchFileException || !Files.isRegularFile(path)) {
            return new NoSuchObjectException(key, e);
        }
        return new IOException("cannot read " + path + ": " + FileFailure.describe(e), e);
    }

    private final class Collector extends SimpleFileVisitor<Path> {
        private final String separator = root.getFileSystem().getSeparator();
        private final Path identityFile = root.resolve(StoreIdentity.FILE);
        private final Consumer<ObjectInfo> found;
        private final Path from;

        Collector(Path from, Consumer<ObjectInfo> found) {
            this.from = from;
            this.found = found;
        }

        @Override
        public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes a) {
            return !dir.equals(root) && isScratch(dir)
                    ? FileVisitResult.SKIP_SUBTREE
                    : FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult visitFile(Path file, BasicFileAttributes a) {
            if (a.isRegularFile() && !isScratch(file) && !file.equals(identityFile)) {
                found.accept(new ObjectInfo(key(file), a.size(), a.lastModifiedTime().toInstant()));
            } else if (a.isSymbolicLink() && hidesBlocks(file) && reportedLinks.add(file)) {
                LOG.warn(
                        "{} is a symbolic link, so queries and retention leave out the blocks behind it."
                                + " Move the folder there, or use a bind mount",
                        file);
            }
            return FileVisitResult.CONTINUE;
        }

        private boolean hidesBlocks(Path link) {
            return TENANT_OR_BLOCK.matcher(key(link)).matches() && Files.isDirectory(link);
        }

        private String key(Path file) {
            return root.relativize(file).toString().replace(separator, "/");
        }

        @Override
        public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            boolean isSkipped =
                    e instanceof AccessDeniedException
                            && !file.equals(from)
                            && (isForeign(file) || BESIDE_BLOCKS.matcher(key(file)).matches());
            if (isSkipped || e instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
            }
            throw e;
        }

        @Override
        public FileVisitResult postVisitDirectory(Path dir, IOException e) throws IOException {
            if (e == null || e instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
            }
            throw e;
        }
    }

    private final class Output extends ObjectOutput {
        private final Path target;
        private final Path temporary;
        private final FileChannel channel;
        private boolean done;

        Output(Path target, Path temporary) throws IOException {
            this.target = target;
            this.temporary = temporary;
            this.channel =
                    FileChannel.open(
                            temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] b, int off, int len) throws IOException {
            ByteBuffer buffer = ByteBuffer.wrap(b, off, len);
            try {
                while (buffer.hasRemaining()) {
                    channel.write(buffer);
                }
            } catch (IOException e) {
                throw new IOException("cannot write " + target + ": " + Ranges.reason(e), e);
            }
        }

        @Override
        public void commit() throws IOException {
            if (done) {
                throw new IOException("object is already committed or closed: " + target);
            }
            done = true;
            try {
                channel.force(true);
                channel.close();
                moveIntoPlace(temporary, target);
            } catch (IOException e) {
                throw new IOException("cannot write " + target + ": " + Ranges.reason(e), e);
            }
        }

        @Override
        public void close() throws IOException {
            done = true;
            channel.close();
            Files.deleteIfExists(temporary);
        }
    }
}
