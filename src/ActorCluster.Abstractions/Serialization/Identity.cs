namespace ActorCluster.Serialization;

/// <summary>What happens to an object that occurs twice in one value.</summary>
enum Identity
{
    /// <summary>It is read as two objects.</summary>
    None,

    /// <summary>It stays one object, unless application code such as a setter copies it. Only reflection and equality can detect that.</summary>
    Preferred,

    /// <summary>It stays one object, or the value is rejected.</summary>
    Required,
}
