namespace Market.Contracts;

public interface IParcel : IGrain
{
    Task Ship(string group, Address to);
}
