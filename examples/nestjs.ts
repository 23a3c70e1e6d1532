// A NestJS application that runs in many processes: one of them writes each report, one leads, and no invoice is paid twice.
// Compile it with `experimentalDecorators` and `emitDecoratorMetadata`, as every Nest application.
// Each replica embeds a node. Its variables are in docs/production.md, and a single process lists only itself:
//   HOLDFAST_MEMBERS=a=127.0.0.1:7400 HOLDFAST_DATA_DIR=.data/nestjs
import 'reflect-metadata';
import {
  type ArgumentsHost,
  Catch,
  Controller,
  Injectable,
  Module,
  Param,
  Post,
  ServiceUnavailableException,
} from '@nestjs/common';
import { BaseExceptionFilter, NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { Cron, ScheduleModule } from '@nestjs/schedule';
import { type HoldfastNode, type Leadership, LockError } from 'holdfast';
import { optionsFromEnv } from 'holdfast/env';
import {
  currentLock,
  HOLDFAST,
  HoldfastModule,
  InjectHoldfast,
  OncePerTick,
  OnLeader,
  WithLock,
} from 'holdfast/nestjs';

@Injectable()
class Jobs {
  readonly reports: number[] = [];
  leadership: Leadership | undefined;

  @Cron('* * * * * *') // Every second here; '0 3 * * *' is every night.
  @OncePerTick('report', { at: 'end' })
  async writeReport(): Promise<void> {
    this.reports.push(currentLock()?.fencingToken ?? 0);
  }

  @OnLeader('scheduler')
  async lead(leadership: Leadership, stop: AbortSignal): Promise<void> {
    this.leadership = leadership;
    if (!stop.aborted) await new Promise((resolve) => stop.addEventListener('abort', resolve));
  }
}

@Controller('invoices')
class Invoices {
  constructor(@InjectHoldfast() private readonly holdfast: HoldfastNode) {}

  @Post(':id/pay')
  @WithLock('invoices/:id', { timeout: 2_000 }) // Less than the callers wait.
  async pay(@Param('id') id: string): Promise<object> {
    const { holders } = await this.holdfast.inspect(`invoices/${id}`);
    return { id, isLocked: holders[0]?.token === currentLock()?.fencingToken };
  }
}

/** A request that does not get its lock has the status 503. This tells its caller when to try again. */
@Catch(LockError)
class RetryAfter extends BaseExceptionFilter {
  override catch(error: LockError & { statusCode?: number }, host: ArgumentsHost): void {
    if (error.statusCode !== 503) return super.catch(error, host);
    host.switchToHttp().getResponse().header('Retry-After', '1');
    super.catch(new ServiceUnavailableException(), host);
  }
}

@Module({
  imports: [ScheduleModule.forRoot(), HoldfastModule.forRoot({ ...optionsFromEnv(), thread: true })],
  controllers: [Invoices],
  providers: [Jobs],
})
class AppModule {}

const server = process.argv.includes('fastify') ? new FastifyAdapter() : new ExpressAdapter();
const app = await NestFactory.create(AppModule, server, { logger: ['warn', 'error'] });
app.useGlobalFilters(new RetryAfter(app.getHttpAdapter()));
app.enableShutdownHooks(); // Without it, a stopped process keeps its locks until its session expires.
await app.listen(0, '127.0.0.1');

const pay = async () => fetch(`${await app.getUrl()}/invoices/42/pay`, { method: 'POST' });
const refused = await app.get<HoldfastNode>(HOLDFAST).createLock('invoices/42').use(pay);
console.log('busy', refused.status, 'retry after', refused.headers.get('retry-after'));
const paid = await pay();
console.log('paid', await paid.json());
const jobs = app.get(Jobs);
while (jobs.reports.length < 2 || jobs.leadership === undefined)
  await new Promise((resolve) => setTimeout(resolve, 50));
console.log('leads', jobs.leadership.isHeld, 'and wrote', jobs.reports.length, 'reports');
await app.close();
console.log('closed', jobs.leadership.isHeld);
