---
# Removes Kubernetes from the hosts. The network, the programs, the volumes and the snapshots stay.
- name: Reset the hosts
  hosts: nodes
  gather_facts: false
  become: true
  environment: "{{ aic_variables }}"
  vars_prompt:
    - name: aic_confirm
      prompt: >-
        This deletes the cluster and all of its objects. With aic_erase_data, it also deletes the
        etcd snapshots and the data of volumes. To continue, enter the name of the cluster
      private: false
      default: ""
  tasks:
    - name: Check the name of the cluster # noqa: run-once[task]
      ansible.builtin.fail:
        msg: >-
          Nothing was changed, because the cluster is named {{ aic_plan.cluster }}.
          Without a terminal, add -e aic_confirm={{ aic_plan.cluster }}.
      when: aic_confirm | string != aic_plan.cluster
      run_once: true

    - name: Check that --limit does not split the control plane # noqa: run-once[task]
      ansible.builtin.fail:
        msg: Nothing was changed. Reset all control plane hosts or none, because etcd would lose members.
      when: groups.control_plane | select('in', ansible_play_hosts_all) | list | length not in [0, groups.control_plane | length]
      run_once: true

    - name: Connect
      ansible.builtin.import_tasks: tasks/connect.yml

    - name: Report an unreachable host
      ansible.builtin.fail:
        msg: "{{ inventory_hostname }} was not reset, because it is unreachable: {{ aic_contact.msg }}"
      when: aic_contact is unreachable

    # The playbooks set the host name, so a machine with another name is not a node of this cluster.
    - name: Reset the node
      when: aic_contact.stdout == inventory_hostname and not ansible_check_mode
      block:
        - name: Install the host scripts
          ansible.builtin.import_tasks: tasks/scripts.yml

        - name: Remove Kubernetes
          ansible.builtin.include_tasks: tasks/steps.yml
          vars:
            aic_list: "{{ aic_host.steps.reset + (aic_host.steps.erase if aic_erase_data | bool else []) }}"

        - name: Find the remaining etcd snapshots
          ansible.builtin.shell: |
            for file in /var/backups/aic-etcd/* /var/backups/aic-before-*.db \
              /var/lib/rancher/*/server/db/snapshots/*; do
              [ ! -e "$file" ] || echo "${file%/*}"
            done
          changed_when: false
          register: aic_kept_snapshots

        - name: Look for other services
          aic_other_services:
          register: aic_running

        - name: Find the hosts that must not reboot together
          ansible.builtin.group_by:
            key: "{{ 'aic_one_at_a_time' if 'control_plane' in group_names or aic_running.services else 'aic_new' }}"
          changed_when: false

- name: Reboot the hosts that others depend on
  hosts: aic_one_at_a_time
  gather_facts: false
  become: true
  serial: 1
  tasks:
    - name: Reboot
      ansible.builtin.import_tasks: tasks/last-reboot.yml

- name: Reboot the other hosts
  hosts: aic_new
  gather_facts: false
  become: true
  tasks:
    - name: Reboot
      ansible.builtin.import_tasks: tasks/last-reboot.yml

- name: Report
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Report the result
      ansible.builtin.debug:
        msg: >-
          {{ 'Nothing was changed, because this machine is named ' ~ aic_contact.stdout if aic_contact.stdout != inventory_hostname
          else 'Run site.yml to install a new cluster. The data of volumes was ' ~ ('deleted' if aic_erase_data | bool else 'kept') }}.
      when: not ansible_check_mode

    - name: Report the remaining etcd snapshots
      ansible.builtin.debug:
        msg: >-
          The etcd snapshots remain in {{ aic_kept_snapshots.stdout_lines | unique | join(', ') }}.
          They contain the cluster's keys, and a new cluster's snapshots replace the scheduled ones.
          To delete them, run reset.yml with -e aic_erase_data=true.
      when: aic_kept_snapshots.stdout | default('') | length > 0
