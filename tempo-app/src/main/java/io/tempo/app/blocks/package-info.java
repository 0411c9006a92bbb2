/**
 * The {@code blocks} command: inspects and converts the blocks in object storage without a server.
 * It opens the storage that a server's flags and configuration name, and may do so while servers
 * use it.
 */
package io.tempo.app.blocks;
