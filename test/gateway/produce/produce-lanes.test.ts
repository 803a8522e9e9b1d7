import { suite } from '../../support/lanes.ts';
// oxlint-disable-next-line import/no-unassigned-import -- it registers the tests
import './produce-suite.ts';

suite.transport = 'lane';
