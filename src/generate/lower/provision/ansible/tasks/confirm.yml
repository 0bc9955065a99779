---
# Shows `aic_question`, and continues only if the answer is the name of the cluster.
- name: Name what this playbook changes
  ansible.builtin.debug:
    msg: "{{ aic_question }}"

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: To continue, enter the name of the cluster
  when: not aic_confirm | default(lookup('env', 'AIC_CONFIRM')) and not ansible_check_mode
  register: aic_answer

- name: Check the name of the cluster
  ansible.builtin.fail:
    msg: >-
      Nothing was changed, because the cluster is named {{ aic_plan.cluster }}.
      Without a terminal, add -e aic_confirm={{ aic_plan.cluster }}.
  when:
    - aic_answer.user_input | default(aic_confirm | default(lookup('env', 'AIC_CONFIRM'))) | string != aic_plan.cluster
    - not ansible_check_mode
