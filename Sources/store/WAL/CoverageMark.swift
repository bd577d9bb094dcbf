internal import Base

/// Rarely taken WAL code paths, which the simulator counts; see `Coverage`.
package enum CoverageMark: String, CoveragePoint {
    case appendSplit =
        "records are too many for the rest of a segment, and are written as several groups"
    case logRestarted = "a log begins anew after a snapshot"
    case segmentReleased = "a segment is given up, since a checkpoint holds what is in it"
    case segmentFull = "a segment is full, and another one begins"
    case recordsReplaced = "records replace others"
    case recordsReplacedAcrossSegments = "records replace others of an earlier segment"
    case headerTorn = "power failed before the header of a segment was durable"
    case groupTorn = "power failed in the middle of a group"
    case restartRead = "a log is read back that was begun anew in its middle"
    case replacedRecordsRead = "a log is read back in which records were replaced"
    case newerThanKnown = "a log holds more than was known to be durable"
    case groupDamaged = "a group is damaged although newer ones follow"
    case headerDamaged = "a segment that was in use has no readable header"
    case filesDamaged = "a segment is missing, there twice, or too short"
    case groupsMissing = "groups are missing that were known to be durable"
    case damageCovered = "a log is damaged where a checkpoint holds all of it"
    case logRebuilt = "a log begins anew beside a damaged one"
    case damagedLogDropped = "a damaged log goes, since another has all of it"
}
