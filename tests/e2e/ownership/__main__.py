"""Runs the installer, rollouts and the uninstaller beside other people's objects."""

import functools

import admission
import advice
import collisions
import contexts
import delivery
import department
import differences
import edits
import failed_reads
import failures
import hand_over
import histories
import jobset
import lab
import labels
import mlbatch
import monitoring
import notices
import operations
import ordinary
import preferences
import releases
import request_counts
import shared_names

from kit.runner import main

main(
    {f"seeded-{seed}": functools.partial(collisions.test_seeded, seed) for seed in range(10)}
    | {
        "second-design": collisions.test_second_design,
        "adoption": collisions.test_adoption,
        "admission-administrator": functools.partial(admission.test_refusals, is_tenant=False),
        "admission-tenant": functools.partial(admission.test_refusals, is_tenant=True),
        "admission-recreated": admission.test_recreated,
        "admission-zones": admission.test_zones,
        "admission-needs": admission.test_needs,
        "mlbatch-tenant": mlbatch.test_tenant,
        "ordinary-empty": ordinary.test_empty_cluster,
        "ordinary-interrupted": ordinary.test_interrupted,
        "ordinary-manifest": ordinary.test_manifest,
        "ordinary-volcano": ordinary.test_volcano,
        "ordinary-quota": ordinary.test_full_quota,
        "ordinary-jobs-only": ordinary.test_jobs_only,
        "ordinary-renamed": ordinary.test_renamed,
        "ordinary-upgrade": ordinary.test_upgrade,
        "ordinary-upgrade-0.8": ordinary.test_upgrade_with_charts,
        "ordinary-upgrade-0.9": ordinary.test_upgrade_from_0_9,
        "release-volume-lookup": functools.partial(releases.test_volume_once, releases.IF_ABSENT),
        "release-volume-first": functools.partial(releases.test_volume_once, releases.IF_FIRST),
        "release-volume-rollout": releases.test_volume_in_rollout,
        "release-random-content": releases.test_random_content,
        "release-deleted-objects": releases.test_deleted_objects,
        "release-changed-local": releases.test_changed_local_chart,
        "release-changed-rollout": releases.test_changed_in_rollout,
        "release-changed-remote": releases.test_changed_remote_chart,
        "release-changed-by-hand": releases.test_changed_by_hand,
        "release-resource-policy": releases.test_resource_policy,
        "advice-hotfix-install": functools.partial(advice.test_hotfix_in_design, advice.build_and_install),
        "advice-hotfix-rollout": functools.partial(advice.test_hotfix_in_design, lab.roll_out),
        "advice-hotfix-scale": advice.test_scaled_in_design,
        "advice-hotfix-chart": advice.test_hotfix_in_chart,
        "advice-overwrite-install": advice.test_hotfix_overwritten,
        "advice-overwrite-rollout": advice.test_hotfix_in_rollout,
        "advice-pending-install": functools.partial(advice.test_pending, "install"),
        "advice-pending-upgrade": functools.partial(advice.test_pending, "upgrade"),
        "advice-failed-release": advice.test_failed_release,
        "advice-name-collision": advice.test_name_collision,
        "shared-flavor-uninstall": shared_names.test_flavor_in_uninstall,
        "shared-flavor-unused": shared_names.test_unused_flavor,
        "shared-flavor-renamed": shared_names.test_renamed_flavor,
        "shared-flavor-recreated": shared_names.test_recreated_flavor,
        "shared-classes": shared_names.test_classes,
        "shared-workload-classes": shared_names.test_workload_classes,
        "notice-plugin": functools.partial(notices.test_notice, notices.use_credential_plugin),
        "notice-wrapper": functools.partial(notices.test_notice, notices.use_wrappers),
        "notice-ready": functools.partial(notices.test_ready, notices.use_wrappers),
        "hand-over-namespace": hand_over.test_namespace,
        "hand-over-release": hand_over.test_release,
        "deleted-namespace": hand_over.test_deleted_namespace,
        "deleted-addon": hand_over.test_deleted_addon,
        "deleted-queue": hand_over.test_deleted_queue,
        "uninstall-data": hand_over.test_uninstall,
        "rollout-removed-taint": edits.test_removed_taint,
        "rollout-labels-of-one-node": edits.test_labels_of_one_node,
        "rollout-renamed-queue": edits.test_renamed_queue,
        "rollout-last-workload": edits.test_last_workload,
        "rollout-renamed-gateway": edits.test_renamed_gateway,
        "rollout-mount-options": edits.test_mount_options,
        "rollout-deadline": edits.test_deadline,
        "rollout-smaller-pod": edits.test_smaller_pod,
        "neighbor-context-question": contexts.test_uninstall_question,
        "neighbor-context-removal": contexts.test_uninstall_removal,
        "neighbor-context-install": contexts.test_install,
        "neighbor-context-rollout": contexts.test_rollout,
        "neighbor-late-object": contexts.test_late_object,
        "neighbor-monitoring-other-name": monitoring.test_other_name,
        "neighbor-monitoring-crds": monitoring.test_foreign_definitions,
        "neighbor-monitoring-object": monitoring.test_foreign_object,
        "neighbor-monitoring-adopted-volume": monitoring.test_adopted_volume,
        "neighbor-monitoring-adopted-storage": monitoring.test_adopted_storage,
        "neighbor-monitoring-adopted-objects": monitoring.test_adopted_objects,
        "neighbor-monitoring-upgraded-volume": monitoring.test_upgraded_volume,
        "neighbor-monitoring-scaled": monitoring.test_scaled,
        "neighbor-monitoring-unchanged": monitoring.test_unchanged,
        "neighbor-monitoring-in-use": monitoring.test_in_use,
        "neighbor-jobset-in-use": jobset.test_in_use,
        "neighbor-jobset-upgrade": jobset.test_definition_upgrade,
        "neighbor-jobset-upgrade-0.8": jobset.test_unmarked_definition_upgrade,
        "neighbor-jobset-scaled": jobset.test_scaled_operator,
        "neighbor-jobset-reinstall": jobset.test_reinstallation,
        "neighbor-label-queue": labels.test_queue,
        "neighbor-label-uninstall": labels.test_copies_in_uninstall,
        "neighbor-label-rollout": labels.test_copies_in_rollout,
        "neighbor-kuberc-uninstall": preferences.test_uninstall,
        "neighbor-kuberc-queue": preferences.test_queue_access,
        "neighbor-plan-scaled": differences.test_scaled,
        "neighbor-plan-edited-job": differences.test_edited_job,
        "neighbor-plan-removed": differences.test_removed_workload,
        "neighbor-read-html-apply": failed_reads.test_html_apply,
        "neighbor-read-html-delete": failed_reads.test_html_delete,
        "neighbor-read-stale-apply": failed_reads.test_stale_apply,
        "neighbor-read-stale-delete": failed_reads.test_stale_delete,
        "neighbor-read-aggregated": failed_reads.test_aggregated_api,
        "neighbor-read-metrics": failed_reads.test_metrics_api,
        "neighbor-department": department.test_department,
        "neighbor-operate": operations.test_operate,
        "neighbor-acceptance": operations.test_acceptance,
        "neighbor-argocd-rename": delivery.test_argocd_rename,
        "neighbor-flux-releases": delivery.test_flux_releases,
    }
    | histories.TESTS
    | failures.TESTS
    | request_counts.TESTS
)
