using ActorCluster.Hosting;

namespace ActorCluster.Node.Startup;

/// <summary>The exit codes of the node process.</summary>
public static class ExitCode
{
    /// <summary>The node shut down cleanly, or printed its help or version.</summary>
    public const int Ok = 0;

    /// <summary>The node could not start or continue; the log has the reason. A restart may help.</summary>
    public const int Failed = NodeFailure.ExitCode;

    /// <summary>Settings are missing or invalid, and all of them are listed. A restart does not help.</summary>
    public const int WrongSettings = 2;

    /// <summary>A disk write or sync failed, or the data is damaged. An operator should investigate before a restart.</summary>
    public const int StorageFailed = NodeFailure.StorageExitCode;
}
