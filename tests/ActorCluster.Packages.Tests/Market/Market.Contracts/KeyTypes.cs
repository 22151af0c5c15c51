namespace Market.Contracts;

public interface IDevice : IGrainWithGuidKey
{
    Task<Guid> Key();
}

public interface IFloor : IGrainWithIntegerKey
{
    Task<long> Key();
}

public interface ISensor : IGrainWithGuidCompoundKey
{
    Task<(Guid, string?)> Key();
}

public interface IAisle : IGrainWithIntegerCompoundKey
{
    Task<(long, string?)> Key();
}

public interface IStreet : IGrainWithStringKey
{
    Task<string> Key();
}
