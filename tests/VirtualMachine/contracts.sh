#!/bin/bash
# The contracts of the process, OCI and Docker runtimes on cgroup v2.
source /opt/runtimes.sh

read -ra filter </opt/filter
if [ "${#filter[@]}" -gt 0 ]; then
  check "${filter[*]}" "${tests[@]}" "${filter[@]}"
  finish
fi
for class in OciRuntimeTests IsolatedRuntimeTests DockerContractTests; do
  check "$class" "${tests[@]}" -class "*.$class"
done
check "the other tests of isolation" "${tests[@]}" \
  -class '*.MachineLayoutTests' -class '*.ContainmentTests' -class '*.CpuWeightTests' -class '*.FailClosedTests'
finish
