---
# Removes the host `aic_remove` from the cluster, whether it runs or not. It need not be in the inventory.
- name: Find the control plane
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Add the control plane hosts that the design no longer has
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: control_plane
      loop: "{{ (aic_old_servers | default('')).split(',') | select | list }}"
      changed_when: false

- name: Remove a host
  hosts: control_plane
  gather_facts: false
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that a host is named # noqa: run-once[task]
      ansible.builtin.fail:
        msg: Nothing was changed. Name one host with -e aic_remove=HOST.
      when: aic_remove | default('') | string is not match('[a-z0-9][a-z0-9.-]*$')
      run_once: true

    - name: Connect
      ansible.builtin.import_tasks: tasks/connect.yml
      when: inventory_hostname != aic_remove | string

    - name: Look for a working API server
      ansible.builtin.command: "{{ aic_plan.kubectl }} --server https://127.0.0.1:6443 --tls-server-name kubernetes --request-timeout=20s get --raw /readyz"
      environment:
        PATH: "{{ aic_shell.PATH }}"
      when: aic_contact is not skipped and aic_contact is reachable
      check_mode: false
      changed_when: false
      failed_when: false
      register: aic_api

    - name: Remove the host # noqa: run-once[task]
      ansible.builtin.import_tasks: tasks/remove.yml
      run_once: true
      vars:
        aic_leaders: >-
          {{ ansible_play_hosts | map('extract', hostvars) | selectattr('aic_api.rc', 'defined')
          | selectattr('aic_api.rc', 'eq', 0) | map(attribute='inventory_hostname') | list }}
        aic_first: "{{ aic_leaders | first }}"
        aic_name: "{{ aic_remove | string }}"
