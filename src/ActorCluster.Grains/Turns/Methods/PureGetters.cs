using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>Recognizes the methods of grains that can neither change the state nor keep a part of it, other than by returning it.</summary>
static class PureGetters
{
    static readonly PureCode OfGrains = new(typeof(ReplicatedGrain), typeof(Grain<>));

    public static bool IsPure(MethodBase method) => OfGrains.IsPure(method);
}
