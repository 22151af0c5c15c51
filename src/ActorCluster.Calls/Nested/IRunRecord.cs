using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>Stores what a retry needs to continue a run, because its caller may keep nothing but the identity of the call.</summary>
interface IRunRecord
{
    /// <summary>Waits until the run is stored, which no request may precede. The failure is <c>Conflict</c> if another run is stored.</summary>
    Task<Failure?> BeginAsync();

    /// <summary>Stores the late calls of a run that has failed.</summary>
    Task EndAsync(ByteString lateCalls);
}
