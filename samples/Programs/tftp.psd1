@{
    Start = 'start.sh'
    Port  = 'udp/69'
    # The server changes its root folder, and then its user.
    User  = 'root'
}
