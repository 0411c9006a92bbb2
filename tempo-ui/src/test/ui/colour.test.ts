import { hue, paletteOf } from '../../main/ui/parts/colour';
import { equal, test } from './testing';

test('services whose names hash alike differ in colour', () => {
  equal(new Set(['payment', 'search'].map((name) => JSON.stringify(hue(name)))).size, 2);
});

test('14 services of one picture differ in colour, whatever their order', () => {
  const services = Array.from({ length: 14 }, (_, i) => `service ${i}`);
  const colours = services.map(paletteOf(services));
  equal(new Set(colours.map((colour) => JSON.stringify(colour))).size, 14);
  equal(services.map(paletteOf([...services].reverse())), colours);
  equal(paletteOf(['cart'])('cart'), hue('cart'));
});
