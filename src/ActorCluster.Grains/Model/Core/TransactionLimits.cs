namespace ActorCluster.Grains.Model;

/// <summary>Defines the limits of grain transactions.</summary>
static class TransactionLimits
{
    /// <summary>The maximum number of grains in one transaction.</summary>
    public const int Grains = 1_000;

    /// <summary>The maximum number of table items in one transaction.</summary>
    public const int Items = 100;

    /// <summary>The maximum number and size of the one-way calls that wait for the commit of a transaction.</summary>
    public const int OneWayCalls = 1_000, OneWayBytes = 1024 * 1024;

    /// <summary>The maximum size of a transaction's table items, in bytes. Each of its calls carries them.</summary>
    public const int ItemBytes = 2 * 1024 * 1024;

    /// <summary>The maximum size of a transaction's changes in one partition, in bytes.</summary>
    public const int PartitionBytes = 8 * 1024 * 1024;

    /// <summary>The maximum size of the calls that one grain or one block retains to recognize retries, in bytes.</summary>
    public const int RetainedBytes = 16 * 1024 * 1024;

    /// <summary>The size that a retained call counts for, in addition to its message and its reply.</summary>
    public const int CallOverheadBytes = 2 * 1024;

    /// <summary>The maximum size of all open blocks of a node, in bytes.</summary>
    public const int OpenBlockBytes = 64 * 1024 * 1024;

    /// <summary>How long a first attempt may wait for a grain or leave a contended grain unused, in milliseconds. Retries get more.</summary>
    public const int PatienceMs = 1_000;

    /// <summary>How many transactions in a row may get a grain ahead of an older one that holds nothing yet.</summary>
    public const int Overtakes = 8;

    /// <summary>How long a holder blocks the call of a plain turn before it searches for a cycle, in milliseconds.</summary>
    public const int FirstSearchMs = 2;

    /// <summary>The shortest time for which a grain is kept for an attempt that was aborted to break a cycle, in milliseconds.</summary>
    public const int ReservedMs = 50;

    /// <summary>The age at which a leader asks for the transaction of a lock to be aborted, in milliseconds.</summary>
    public const int LockMs = 1_500;

    /// <summary>How long a sealed hold waits for its outcome, which may be lost, before its activation ends, in milliseconds.</summary>
    public const int SealedMs = 2 * LockMs;
}
