//! Pages and alerts name the commands of `install/operate.sh`, which a layer does not have.

use crate::language::design::Cluster;

/// Each command, and what does its work without the script. Source for the taint: kubernetes.io,
/// "Node Shutdowns".
const WITHOUT_SCRIPT: [(&str, &str); 6] = [
    ("`sh install/operate.sh drain ", "`kubectl drain --ignore-daemonsets --delete-emptydir-data "),
    (
        "`sh install/operate.sh fence NODE`. After the repair, run \
        `sh install/operate.sh uncordon NODE`",
        "`kubectl taint node NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`. After \
        the repair, remove that taint",
    ),
    (
        "`sh install/operate.sh fence HOST`",
        "the taint `node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`, which you set after \
        the host is off",
    ),
    ("`sh install/operate.sh uncordon ", "`kubectl uncordon "),
    ("`sh install/operate.sh ceph-recover HOST`", "`ceph osd out` for each of its OSDs"),
    ("`sh install/operate.sh ceph-evacuate-disks HOST osd.ID`", "`ceph osd out osd.ID`"),
];

pub(crate) fn for_bundle(cluster: &Cluster, mut text: String) -> String {
    if cluster.is_layer {
        for (command, replacement) in WITHOUT_SCRIPT {
            text = text.replace(command, replacement);
        }
    }
    text
}
