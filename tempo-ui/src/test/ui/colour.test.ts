import { hue, paletteOf } from '../../main/ui/parts/colour';
import { equal, test } from './testing';

test('the colour of a service depends on nothing but its name', () => {
  // These two hash alike, and only a picture that has both tells them apart.
  equal(hue('search'), hue('payment'));
});

test('14 services of one picture differ in colour, whatever their order', () => {
  const services = Array.from({ length: 14 }, (_, i) => `service ${i}`);
  const colours = services.map(paletteOf(services));
  equal(new Set(colours.map((colour) => JSON.stringify(colour))).size, 14);
  equal(services.map(paletteOf([...services].reverse())), colours);
  equal(paletteOf(['cart'])('cart'), hue('cart'));
});
