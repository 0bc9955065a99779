---
- name: Reboot and reconnect
  vars:
    aic_moves: "{{ aic_due.network and aic_address is defined and ansible_host != aic_address }}"
  block:
    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: "{{ aic_reboot_timeout }}"
        connect_timeout: 60
      when: not aic_moves | bool

    - name: Reboot with the planned address
      ansible.builtin.command: systemd-run --on-active=2 --timer-property=AccuracySec=1 systemctl reboot
      when: aic_moves | bool
      changed_when: true
      register: aic_moved

    - name: Use the planned address # noqa: no-handler
      ansible.builtin.set_fact:
        ansible_host: "{{ aic_address }}"
      when: aic_moved is changed

    - name: Wait for the planned address # noqa: no-handler
      aic_reconnect:
        keys: "{{ aic_facts.host_keys }}"
        boot_id: "{{ aic_facts.boot_id }}"
        previous: "{{ aic_initial_address | default('') }}"
        timeout: "{{ aic_reboot_timeout }}"
      when: aic_moved is changed
  rescue:
    - name: Report the lost connection
      ansible.builtin.fail:
        msg:
          - "{{ inventory_hostname }} did not answer at {{ ansible_host | default(inventory_hostname) }} after the reboot."
          - "{{ ansible_failed_result.msg | default('') }}"
          - >-
            {{ 'It restores its previous network configuration by itself. Fix the cause, then run the playbook again.'
            if aic_due.network else 'Check its console.' }}
