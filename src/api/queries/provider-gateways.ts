import type { Gateway } from '../../gateway/index.ts';

/** For facades, which get a provider by its public interface. A provider that an application implements has no entry. */
export const providerGateways: WeakMap<object, Pick<Gateway, 'pages'>> = new WeakMap();
