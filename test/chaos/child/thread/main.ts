import { getEnvironmentData } from 'node:worker_threads';
import type { HostSettings } from '../../messages.ts';
import { redirectConnections } from '../redirect-connections.ts';

// Runs first in each thread of a process, because a thread has its own class of sockets.

redirectConnections(getEnvironmentData('proxyPorts') as HostSettings['proxyPorts']);
