using System.Net.Sockets;
using ActorCluster.Raft.Storage;
using Microsoft.AspNetCore.Connections;

namespace ActorCluster.Hosting;

/// <summary>Classifies the failure of a node, so that an application exits with the same code as the standalone node.</summary>
static class NodeFailure
{
    public const int ExitCode = 1;
    public const int StorageExitCode = 3;

    /// <summary>A directory that another process has locked, or a port that is in use, is not a storage failure.</summary>
    public static bool IsStorage(Exception reason) => reason switch
    {
        FileLockedException => false,
        IOException { InnerException: AddressInUseException or SocketException } => false,
        _ => reason is IOException or UnauthorizedAccessException or InvalidDataException,
    };
}
