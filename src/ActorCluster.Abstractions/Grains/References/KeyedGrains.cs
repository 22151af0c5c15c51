namespace ActorCluster;

/// <summary>Marks a grain interface whose key is a string. The key is the grain's identity, as it is for <see cref="IGrain"/>.</summary>
public interface IGrainWithStringKey : IGrain;

/// <summary>Marks a grain interface whose key is a <see cref="Guid"/>. The identity consists of its 32 lowercase hexadecimal digits.</summary>
public interface IGrainWithGuidKey : IGrain;

/// <summary>Marks a grain interface whose key is a 64-bit integer. The identity is its decimal form.</summary>
public interface IGrainWithIntegerKey : IGrain;

/// <summary>Marks a grain interface whose key is a <see cref="Guid"/> and a string. The identity is <c>key+extension</c>.</summary>
public interface IGrainWithGuidCompoundKey : IGrain;

/// <summary>Marks a grain interface whose key is a 64-bit integer and a string. The identity is <c>key+extension</c>.</summary>
public interface IGrainWithIntegerCompoundKey : IGrain;
