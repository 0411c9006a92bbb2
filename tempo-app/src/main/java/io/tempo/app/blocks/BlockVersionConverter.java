package io.tempo.app.blocks;

import io.tempo.core.block.BlockVersion;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

import java.util.Arrays;
import java.util.stream.Collectors;

/** Parses the option that selects the format version of new blocks. */
final class BlockVersionConverter implements ITypeConverter<BlockVersion> {

    @Override
    public BlockVersion convert(String value) {
        for (BlockVersion version : BlockVersion.values()) {
            if (version.isWritable() && version.format().equalsIgnoreCase(value.strip())) {
                return version;
            }
        }
        throw new TypeConversionException(
                "expected "
                        + Arrays.stream(BlockVersion.values())
                                .filter(BlockVersion::isWritable)
                                .map(BlockVersion::format)
                                .collect(Collectors.joining(" or "))
                        + ", found '"
                        + value
                        + "'");
    }
}
