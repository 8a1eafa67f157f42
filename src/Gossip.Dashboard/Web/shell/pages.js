import { InstanceList } from '../host/instances.js';
import { HostPage } from '../host/page.js';
import { AllJobsPage } from '../jobs/all-jobs.js';
import { JobScheduleList, JobSchedulePage } from '../jobs/job-schedules.js';
import { JobPage } from '../jobs/job.js';
import { QueuePage } from '../jobs/queue.js';
import { SchedulePage } from '../jobs/schedule.js';
import { NodePage } from '../node/page.js';
import { PodPage } from '../pod/page.js';
import { ServicePage } from '../service/page.js';
import { html } from '../ui/html.js';
import { Missing } from '../ui/parts.js';
import { WorkloadPage } from '../workload/page.js';
import { NodeList, PodList, ServiceList, WorkloadList } from './lists.js';

const pages = {
  'workloads': WorkloadList,
  'workloads/*/*/*': WorkloadPage,
  'pods': PodList,
  'pods/*/*': PodPage,
  'pods/*/*/logs': PodPage,
  'pods/*/*/terminal': PodPage,
  'nodes': NodeList,
  'nodes/*': NodePage,
  'services': ServiceList,
  'services/*/*': ServicePage,
  'host': HostPage,
  'host/instances': InstanceList,
  'host/jobs': AllJobsPage,
  'host/queues/*': QueuePage,
  'host/queues/*/job': JobPage,
  'host/schedules/*': SchedulePage,
  'host/job-schedules': JobScheduleList,
  'host/job-schedule': JobSchedulePage,
};

/** The page for a route. It gets what the stars matched as `id`, and the part after them as `tab`. */
export function pageFor(path) {
  for (const [pattern, page] of Object.entries(pages)) {
    const parts = pattern.split('/');
    if (parts.length === path.length && parts.every((part, index) => part === '*' || part === path[index]))
      return html`<${page} id=${path.filter((_, index) => parts[index] === '*').join('/')} tab=${parts[parts.lastIndexOf('*') + 1]} />`;
  }
  return html`<${Missing} title="No such page" parent=${['Map', '']} error=${{ status: 404, message: 'Check the address.' }} />`;
}
