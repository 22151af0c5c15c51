using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>A part of a partition's state that continuous backups contain.</summary>
interface IArchivedPart
{
    /// <summary>Gets the IDs of the tables that the part knows, also dropped ones.</summary>
    IEnumerable<ulong> Tables => [];

    /// <summary>Gets when erasures require new files, or null if there has been none. Any thread may read it.</summary>
    ErasureMark? ErasureMark => null;

    /// <summary>Returns the erasures with a higher version, oldest first.</summary>
    IEnumerable<ErasureRecord> ErasuresAfter(ulong version) => [];

    /// <summary>Deletes a bounded part of what a backup would contain, and returns whether more may remain.</summary>
    bool Erase(Erasure erasure, int atMost);

    /// <summary>Starts adding changes to a journal. It is called before the first entry is applied.</summary>
    void Track(ChangeJournal journal);

    /// <summary>Captures the state cheaply. Another thread reads the records, which are in key order.</summary>
    IEnumerable<ArchiveRecord> CaptureRecords(CapturedLayer layer);
}
