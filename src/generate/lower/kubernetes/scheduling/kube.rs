//! Supports kube-scheduler, which binds one pod at a time. The namespace's ResourceQuota in policy/
//! limits each queue, and pod affinity keeps gangs together.

use super::super::super::kinds::StringMap;
use super::Backend;

/// This backend generates no queue objects. Only the ResourceQuota applies.
pub(super) const MODE: Backend = Backend {
    queues: |_, _| (),
    label_controller: |_, _, document| document,
    pod_metadata: |_, _, _| (StringMap::new(), StringMap::new()),
    gang: |_, _, _| None,
    priorities: [1000, 500, 2000],
};
