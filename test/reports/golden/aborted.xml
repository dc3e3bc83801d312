<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="zone-partition" id="0" package="firedrill" timestamp="2026-11-23T10:21:33" hostname="localhost" tests="3" failures="1" errors="2" skipped="0" time="77.714">
    <properties>
      <property name="verdict" value="broken"/>
      <property name="exit code" value="6 (something could not be undone)"/>
      <property name="headline" value="A fault was not undone, and may still be in force."/>
      <property name="run" value="20261123T123000Z-zone-partition-91ee"/>
      <property name="seed" value="4207849484"/>
      <property name="environment" value="lab"/>
      <property name="firedrill" value="0.1.0"/>
      <property name="command" value="firedrill run etcd-zone-plus-one --env environments/lab.yaml --seed 4207849484 --set zone=eu-west-1b"/>
      <property name="still broken" value="cut (zone-partition); undo it with: firedrill recover 20261123T123000Z-zone-partition-91ee"/>
      <property name="measured: writes are back within 5 s" value="at least 60.0 s"/>
      <property name="measured: every group is whole again" value="the run was aborted before"/>
    </properties>
    <testcase name="writes are back within 5 s" classname="zone-partition" time="0.000">
      <failure message="longest outage at most 5 s: at least 60.0 s (over by 55 s at least)" type="broken">Broken: A fault was not undone, and may still be in force.
  Fault       3 machines in eu-west-1b were cut off at 10:21:38 UTC; no undo was confirmed
  Impact      etcd writes were down for at least 60 s
  Recovery    not confirmed: fault “cut” may still be in force
  Cause       the undo of “cut” failed: ReplaceNetworkAclAssociation: RequestLimitExceeded, 5 times
  Not tested  the SLO “every group is whole again”, which the run could not decide
  Next        undo it now with:
                firedrill recover 20261123T123000Z-zone-partition-91ee

limit: longest outage at most 5 s
measured: at least 60.0 s
margin: over by 55 s at least
why: the outage had not ended when the run did
run: 20261123T123000Z-zone-partition-91ee, seed 4207849484</failure>
    </testcase>
    <testcase name="every group is whole again" classname="zone-partition" time="0.000">
      <error message="good again within 60 s: the run was aborted before" type="inconclusive">Broken: A fault was not undone, and may still be in force.
  Fault       3 machines in eu-west-1b were cut off at 10:21:38 UTC; no undo was confirmed
  Impact      etcd writes were down for at least 60 s
  Recovery    not confirmed: fault “cut” may still be in force
  Cause       the undo of “cut” failed: ReplaceNetworkAclAssociation: RequestLimitExceeded, 5 times
  Not tested  the SLO “every group is whole again”, which the run could not decide
  Next        undo it now with:
                firedrill recover 20261123T123000Z-zone-partition-91ee

limit: good again within 60 s
measured: the run was aborted before
why: aborted at t+60.4 s
run: 20261123T123000Z-zone-partition-91ee, seed 4207849484</error>
    </testcase>
    <testcase name="the run comes to its end, and everything is undone" classname="zone-partition" time="0.000">
      <error message="A fault was not undone, and may still be in force." type="not-undone">Broken: A fault was not undone, and may still be in force.
  Fault       3 machines in eu-west-1b were cut off at 10:21:38 UTC; no undo was confirmed
  Impact      etcd writes were down for at least 60 s
  Recovery    not confirmed: fault “cut” may still be in force
  Cause       the undo of “cut” failed: ReplaceNetworkAclAssociation: RequestLimitExceeded, 5 times
  Not tested  the SLO “every group is whole again”, which the run could not decide
  Next        undo it now with:
                firedrill recover 20261123T123000Z-zone-partition-91ee</error>
    </testcase>
    <system-out>Broken: A fault was not undone, and may still be in force.
  Fault       3 machines in eu-west-1b were cut off at 10:21:38 UTC; no undo was confirmed
  Impact      etcd writes were down for at least 60 s
  Recovery    not confirmed: fault “cut” may still be in force
  Cause       the undo of “cut” failed: ReplaceNetworkAclAssociation: RequestLimitExceeded, 5 times
  Not tested  the SLO “every group is whole again”, which the run could not decide
  Next        undo it now with:
                firedrill recover 20261123T123000Z-zone-partition-91ee</system-out>
    <system-err/>
  </testsuite>
</testsuites>
