<?xml version="1.0"?>
<!DOCTYPE benchmark PUBLIC "+//IDN sosy-lab.org//DTD BenchExec benchmark 2.3//EN" "https://www.sosy-lab.org/benchexec/benchmark-2.3.dtd">
<!-- Runs the examples of the unpacked archive with the options for the competition. -->
<benchmark tool="cpatools.cpa_verify" timelimit="60s" memlimit="2 GB">
  <resultfiles>witness.yml</resultfiles>
  <option name="--witness">witness.yml</option>
  <rundefinition name="unreach-call"/>
  <tasks>
    <include>examples/*.yml</include>
    <propertyfile>examples/unreach-call.prp</propertyfile>
  </tasks>
</benchmark>
