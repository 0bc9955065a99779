---
# Work that is still to be done is recorded on the host, so an interrupted run resumes.
- name: Extend the logical volumes that are too small
  ansible.builtin.command:
    argv: [lvextend, --resizefs, --size, "+{{ item.value }}m", "{{ item.key }}"]
  loop: "{{ aic_facts.extensions | dict2items }}"
  changed_when: true

# A timer can start the new backup script at any time, so its programs come first.
- name: Install the programs for backups
  aic_steps:
    run: "{{ aic_programs }}"
    timeout: "{{ aic_step_timeout }}"
  vars:
    aic_programs: "{{ aic_host.steps.host | selectattr('name', 'eq', 'backup-packages') | list }}"
  when: aic_programs | length > 0 and '/opt/aic/bin/aic-backup' in aic_facts.files and not ansible_check_mode

- name: Install host files
  aic_files:
    files: "{{ aic_host.files }}"
    network: "{{ aic_host.network if aic_manage_network | bool else omit }}"
    logins: "{{ aic_logins or omit }}"
    kept_steps: "{{ aic_host.kept.steps }}"
  register: aic_changes

- name: Find the steps to run
  aic_steps:
    steps: "{{ (aic_host.steps.upgrade if aic_upgrade | default(false) else []) + aic_host.steps.host }}"
    joined: "{{ aic_facts.joined }}"
    pending: "{{ aic_changes.pending }}"
  register: aic_due

- name: Install the key for backups
  ansible.builtin.copy:
    src: "{{ item.value | expanduser }}"
    dest: /etc/aic/{{ item.key }}
    mode: "0600"
  loop: "{{ aic_backup_files | dict2items }}"
  when: "'control_plane' in group_names and item.value | expanduser is file"
  diff: false

- name: Check that etcd keeps its quorum
  ansible.builtin.include_tasks: operate.yml
  vars:
    aic_arguments: [etcd, "{{ inventory_hostname }}"]
    aic_wait: 120
  when:
    - inventory_hostname in aic_cluster.joined and aic_plan.servers | length > 1
    - aic_due.restarts and 'quorum' not in aic_preflight_ignore

- name: Check that the other hosts have all data
  ansible.builtin.include_tasks: operate.yml
  vars:
    aic_arguments: "{{ ['storage'] + ansible_play_batch }}"
  when: aic_due.drain and 'replicas' not in aic_preflight_ignore

- name: Run the steps that need no drain
  ansible.builtin.include_tasks: steps.yml
  vars:
    aic_list: "{{ aic_due.before_drain }}"
  when: aic_due.before_drain | length > 0

- name: Drain the node
  ansible.builtin.include_tasks: drain.yml
  when: aic_due.drain

- name: Run the remaining steps
  ansible.builtin.include_tasks: steps.yml
  vars:
    aic_list: "{{ aic_due.after_drain }}"
  when: aic_due.after_drain | length > 0
