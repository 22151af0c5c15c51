using Google.Protobuf;

namespace ActorCluster;

/// <summary>A state of a built-in kind of which queries and inspections show only a part to a caller with the reader role.</summary>
interface IPartlyHiddenState
{
    /// <summary>Returns a copy of the state that has only that part.</summary>
    IMessage ForReader();
}
