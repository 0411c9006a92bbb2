/**
 * Terminal support that commands share: common options, and text layout. Independent of servers and
 * blocks.
 */
package io.tempo.app.terminal;
