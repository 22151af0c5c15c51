namespace ActorCluster.Grains.Turns;

/// <summary>A group of a grain's members that need a turn.</summary>
/// <param name="Name">Its name in messages.</param>
/// <param name="Advice">What else to know about this group.</param>
sealed record GrainMember(string Name, string Advice = "")
{
    public static readonly GrainMember State = new("State", " To read it later, copy the values before the handler returns.");

    public static readonly GrainMember Collection = new(
        "a durable collection or its enumerator", " To put its items into State, copy them with ToList.");

    public static readonly GrainMember Effect = new("Send, Publish, Remind or another effect");

    public static readonly GrainMember Event = new("Raise");

    public static readonly GrainMember Observer = new("an observer");
}
