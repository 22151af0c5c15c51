using System.Security.Cryptography;

namespace Proto.Remote;

/// <summary>The names that Proto.Actor takes from a counter for futures and unnamed actors, such as <c>$17</c>.</summary>
static class GeneratedNames
{
    /// <summary>
    /// Moves the counter to a random number. A process that restarts at the same address would otherwise use the same names again, so that a late
    /// reply to its predecessor would complete one of its own requests.
    /// </summary>
    public static void StartAtRandom(ActorSystem system) =>
        ProtoInternals.Set(system.ProcessRegistry, "_sequenceId", RandomNumberGenerator.GetInt32(1 << 20, 1 << 30));

    /// <summary>Returns whether an ID is such a name, or that of a child of such an actor. The counter overflows to negative numbers.</summary>
    public static bool Includes(string id)
    {
        if (id is not ['$', ..]) return false;
        var number = id.AsSpan(id is [_, '-', ..] ? 2 : 1);
        if (number.IndexOf('/') is >= 0 and var slash) number = number[..slash];
        return !number.IsEmpty && !number.ContainsAnyExceptInRange('0', '9');
    }
}
