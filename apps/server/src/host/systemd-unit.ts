/** The unit in each host's bundle. The manual's page about three hosts installs to the paths that it names. */
export const UNIT_FILE = "vitrine.service";

export const SYSTEMD_UNIT = `[Unit]
Description=Vitrine broker, gateway and services
Wants=network-online.target
After=network-online.target
RequiresMountsFor=/var/lib/vitrine
StartLimitIntervalSec=0

[Service]
Type=exec
User=vitrine
# systemd gives this user the ownership of /var/lib/vitrine.
StateDirectory=vitrine
StateDirectoryMode=0700
WorkingDirectory=/var/lib/vitrine
# Add Environment=PATH=... if node or vitrine is outside /usr/local/bin and /usr/bin.
ExecStart=/usr/bin/env vitrine host /var/lib/vitrine
SyslogIdentifier=vitrine
Restart=on-failure
RestartSec=5
# The command stops its children in order, and restarts one that ran out of memory.
KillMode=mixed
OOMPolicy=continue
TimeoutStopSec=60
LimitNOFILE=100000
NoNewPrivileges=true
ProtectSystem=full

[Install]
WantedBy=multi-user.target
`;
