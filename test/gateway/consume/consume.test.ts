import { suite } from '../../support/lanes.ts';
// oxlint-disable-next-line import/no-unassigned-import -- it registers the tests
import './consume-suite.ts';

suite.transport = 'grpc';
