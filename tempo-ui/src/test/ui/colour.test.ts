import { hue, paletteOf } from '../../main/ui/parts/colour';
import { equal, test } from './testing';

test('two services whose names hash alike get different colours, and keep them', () => {
  const [search, payment] = ['search', 'payment'].map((service) => JSON.stringify(hue(service)));
  equal(search === payment, false);
  equal(JSON.stringify(hue('search')), search);
});

test('14 services of one picture differ in colour, whatever their order', () => {
  const services = Array.from({ length: 14 }, (_, i) => `service ${i}`);
  const colours = services.map(paletteOf(services));
  equal(new Set(colours.map((colour) => JSON.stringify(colour))).size, 14);
  equal(services.map(paletteOf([...services].reverse())), colours);
  equal(paletteOf(['cart'])('cart'), hue('cart'));
});
