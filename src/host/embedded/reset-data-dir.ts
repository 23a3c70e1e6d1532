import { resetDataDir as reset } from '../../../storage/index.ts';
import { BackendError, DataDirInUseError } from '../../errors.ts';

/** See `resetDataDir` of the package. */
export const resetDataDir = (dataDir: string): Promise<void> =>
  new Promise((resolve, reject) => {
    reset(dataDir, (outcome) => {
      if (outcome.ok) return resolve();
      const { error } = outcome;
      const isInUse = 'code' in error && error.code === 'DATA_DIR_IN_USE';
      reject(new (isInUse ? DataDirInUseError : BackendError)(error.message, { cause: error }));
    });
  });
