/**
 * The census of a block, with copies of its members. A block is sorted by trace id, so a few traces
 * lie on most of its pages; their copies take one read. The format is in {@code
 * docs/internals/index-format.md}.
 */
package io.tempo.core.index.sample;
