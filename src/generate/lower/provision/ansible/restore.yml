---
# Rebuilds the control plane on fresh hosts from a backup. Running workers keep their pods.
- name: Find and verify the backup
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Prepare the restore # noqa: run-once[task]
      run_once: true
      delegate_to: localhost
      block:
        - name: Check that the design has backups
          ansible.builtin.fail:
            msg: Nothing was changed, because the design has no `backup` block in `etcd`.
          when: not aic_has_backup | bool

        - name: Create a directory for the encrypted backup
          ansible.builtin.tempfile:
            state: directory
          check_mode: false
          changed_when: false
          register: aic_download

        # On an NFS export, only root can read the backups.
        - name: Check whether the backup needs sudo on this machine
          ansible.builtin.shell: |
            [ ! -d "$FROM/aic-backups" ] || FROM=$FROM/aic-backups
            case $FROM in
              */*) test -r "$FROM" ;;
            esac
          environment:
            FROM: "{{ aic_backup | expanduser }}"
          check_mode: false
          changed_when: false
          failed_when: false
          register: aic_readable

        - name: Fetch the backup and test the key
          become: "{{ aic_readable.rc != 0 }}"
          ansible.builtin.command:
            argv: [sh, "{{ playbook_dir }}/../hosts/aic-backup.sh", fetch, "{{ aic_download.path }}", "{{ aic_backup | expanduser }}"]
          environment:
            AIC_BACKUP_SETTINGS: "{{ playbook_dir }}/../control-plane/backup.conf"
            AIC_BACKUP_KEY: "{{ aic_backup_key | expanduser }}"
            AIC_BACKUP_CREDENTIALS: "{{ aic_backup_credentials | expanduser }}"
          check_mode: false
          changed_when: false
          register: aic_fetched

        - name: Confirm
          ansible.builtin.import_tasks: tasks/confirm.yml
          vars:
            aic_question:
              - "This restores {{ aic_fetched.stdout | basename }} on {{ groups.control_plane | join(', ') }}."
              - All later changes of Kubernetes objects are lost, and the workers stop the pods that the backup lacks.

- name: Install the control plane from the backup
  ansible.builtin.import_playbook: site.yml

- name: Clean up
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Delete the copy of the backup # noqa: run-once[task]
      ansible.builtin.file:
        path: "{{ aic_download.path }}"
        state: absent
      delegate_to: localhost
      run_once: true
