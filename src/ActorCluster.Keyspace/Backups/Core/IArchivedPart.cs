using ActorCluster.Protocol.Backup;

namespace ActorCluster.Keyspace;

/// <summary>A part of a partition's state that continuous backups contain.</summary>
interface IArchivedPart
{
    /// <summary>Starts adding changes to a journal. It is called before the first entry is applied.</summary>
    void Track(ChangeJournal journal);

    /// <summary>Captures the state cheaply. Another thread reads the records, which are in key order.</summary>
    IEnumerable<ArchiveRecord> CaptureRecords(CapturedLayer layer);
}
