---
- name: Report the hosts that were left out # noqa: run-once[task]
  ansible.builtin.fail:
    msg: "{{ aic_cluster.unreachable.values() | list + ['The other hosts are up to date. Run the playbook again when these hosts answer.'] }}"
  when: aic_cluster.unreachable | length > 0
  run_once: true
  tags: [always]
