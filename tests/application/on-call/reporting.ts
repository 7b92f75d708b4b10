// What a process tells its monitors: problems() and the metrics.
import { Controller, Get, Module, Param } from '@nestjs/common';
import { ModuleRef } from '@nestjs/core';
import { getElectionToken, getPartitionsToken, LeaderElectionService } from '@interrex/nestjs';
import { prometheus } from 'interrex/metrics';
import { register } from 'prom-client';

const ROOTS = ['shop', 'billing'];
const GROUPS = ['tenants', 'warehouses'];

prometheus();

@Controller()
class Reporting {
  constructor(
    private readonly modules: ModuleRef,
    private readonly root: LeaderElectionService,
  ) {}

  @Get('problems/:name')
  problems(@Param('name') name: string) {
    if (ROOTS.includes(name)) return this.root.problems();
    const token = GROUPS.includes(name) ? getPartitionsToken(name) : getElectionToken(name);
    return this.modules.get(token, { strict: false }).problems();
  }

  @Get('metrics')
  metrics() {
    return register.metrics();
  }
}

@Module({ controllers: [Reporting] })
export class ReportingModule {}
