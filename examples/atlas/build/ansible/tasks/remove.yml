---
- name: Stop without a working control plane
  ansible.builtin.fail:
    msg: >-
      Nothing was changed, because no other control plane host has a working API server.
      Start these hosts. If etcd has lost its quorum for good, run restore.yml.
  when: aic_leaders | length == 0

- name: Look up the host in the cluster
  ansible.builtin.import_tasks: operate.yml
  vars:
    aic_arguments: [describe, "{{ aic_name }}"]
    aic_codes: "{{ [0, 3] if aic_if_present | default(false) | bool else [0] }}"

- name: Stop if the host has already been removed
  ansible.builtin.meta: end_play
  when: aic_operation.rc == 3

- name: Record the state of the host
  ansible.builtin.set_fact:
    aic_state: "{{ dict(['address', 'node', 'role'] | zip(aic_operation.stdout_lines[0].split())) }}"
    aic_deleted: "{{ aic_operation.stdout_lines[1:] }}"

- name: Use the address of the Node
  ansible.builtin.add_host:
    name: "{{ aic_name }}"
    ansible_host: "{{ aic_state.address }}"
  changed_when: false

- name: Connect to the host
  ansible.builtin.command: uname -n
  delegate_to: "{{ aic_name }}"
  when: aic_state.address != 'none'
  check_mode: false
  changed_when: false
  ignore_unreachable: true
  ignore_errors: true
  register: aic_removed

# A running kubelet would register its Node again.
- name: Check that an unreachable host is down
  ansible.builtin.import_tasks: operate.yml
  vars:
    aic_arguments: [down, "{{ aic_name }}"]
    aic_wait: 120
  when: aic_removed.stdout | default('') != aic_name

- name: Confirm
  ansible.builtin.import_tasks: confirm.yml
  vars:
    aic_question: >-
      {{ ['This deletes:'] + aic_deleted + (['Nothing on the machine, which does not answer. Reinstall it before it starts again.']
      if aic_removed.stdout | default('') != aic_name else
      ['Kubernetes and any etcd snapshots on the machine, which then reboots'
      ~ (', and the volumes that the cluster has created on its disks'
      if aic_erase_data | bool else '')]) }}

- name: Drain the node, move its data and remove its etcd member
  ansible.builtin.import_tasks: operate.yml
  vars:
    aic_arguments: [leave, "{{ aic_name }}"]

- name: Reset the machine
  when: aic_removed.stdout | default('') == aic_name
  delegate_to: "{{ aic_name }}"
  block:
    - name: Install the host scripts
      ansible.builtin.import_tasks: scripts.yml

    # The snapshots contain the keys of a cluster that keeps running.
    - name: Remove Kubernetes
      aic_steps:
        run: >-
          {{ (aic_plan.steps | selectattr('phase', 'eq', 'reset') | list +
          aic_plan.steps | selectattr('phase', 'eq', 'erase')
          | selectattr('name', 'match', '' if aic_erase_data | bool else 'erase-snapshots') | list)
          | selectattr('roles', 'contains', aic_state.role) | list }}
        timeout: "{{ aic_step_timeout }}"
      environment:
        PATH: "{{ aic_shell.PATH }}"

    # A worker can run keepalived for another service.
    - name: Release the address of the API server
      ansible.builtin.shell: |
        grep -qsF check-apiserver /etc/keepalived/keepalived.conf || exit 0
        rm -f /etc/keepalived/keepalived.conf
        systemctl disable --now keepalived || true
      when: aic_plan.steps | selectattr('name', 'eq', 'keepalived') | list | length > 0
      changed_when: true

    - name: Reboot to remove the pod network
      ansible.builtin.reboot:
        reboot_timeout: "{{ aic_reboot_timeout }}"

- name: Delete the Node
  ansible.builtin.import_tasks: operate.yml
  vars:
    aic_arguments: [forget, "{{ aic_name }}"]

- name: Report the result
  ansible.builtin.debug:
    msg: >-
      {{ aic_name }} has left the cluster.
      {{ 'To add a machine under this name, run site.yml --limit ' ~ aic_name ~ '.' if aic_name in groups.nodes else '' }}
  when: not ansible_check_mode
