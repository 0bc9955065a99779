//! Supports kube-scheduler, which binds one pod at a time. The namespace's ResourceQuota in policy/
//! limits each queue, and pod affinity keeps gangs together.

use super::Backend;

/// This backend generates no queue objects. Only the ResourceQuota applies.
pub(super) const MODE: Backend =
    Backend { queues: |_, _| (), gang: |_, _, _| None, priorities: [1000, 500, 2000] };
