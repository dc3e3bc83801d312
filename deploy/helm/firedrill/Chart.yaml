apiVersion: v2
name: firedrill
description: Runs firedrill's drills on a schedule, with a watchdog that undoes their faults if the scheduler dies
type: application
version: 0.5.0
appVersion: 0.5.0
keywords: [chaos-engineering, resilience]
