<?xml version="1.0"?>
<!DOCTYPE benchmark PUBLIC "+//IDN sosy-lab.org//DTD BenchExec benchmark 2.3//EN" "https://www.sosy-lab.org/benchexec/benchmark-2.3.dtd">
<!-- Runs the examples in two configurations, with benchexec or `cpa-bench run`. -->
<benchmark tool="cpatools.cpa_verify" timelimit="20s" hardtimelimit="20s" memlimit="2 GB" cpuCores="1">
  <option name="--stats"/>
  <rundefinition name="default"/>
  <rundefinition name="predicate-sbe">
    <option name="--preset">predicate-sbe</option>
  </rundefinition>
  <tasks>
    <includesfile>../../examples/examples.set</includesfile>
    <propertyfile>../../examples/unreach-call.prp</propertyfile>
  </tasks>
  <columns>
    <column title="refinements">Number of CEGAR refinements</column>
  </columns>
</benchmark>
