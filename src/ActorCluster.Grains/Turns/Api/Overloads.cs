namespace ActorCluster.Grains.Turns;

/// <summary>
/// The priorities of overloads that take a delegate, relative to the one that takes a task. An async lambda fits all of them, and a lambda that
/// returns a <see cref="System.Threading.Tasks.ValueTask"/> also fits an action, which would discard it.
/// </summary>
static class Overloads
{
    public const int ValueTask = -1;
    public const int Action = -2;
}
